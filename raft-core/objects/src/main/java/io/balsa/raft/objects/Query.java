package io.balsa.raft.objects;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method of a replicated interface that doesn't change the object. It runs on only one replica. All other
 * methods are commands, which run on every replica.
 *
 * <p>If a query changed the object, this replica would differ from the others. If assertions are enabled, as they are in
 * tests, such a query throws an {@link IllegalStateException}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Query {}
