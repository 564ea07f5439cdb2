package io.balsa.raft.model;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Marks a record to which any release may add components. Its methods are stable, but its canonical constructor isn't: neither
 * call it, nor take the record apart with a record pattern.
 */
@Documented
@Target(ElementType.TYPE)
public @interface MayGrow {}
