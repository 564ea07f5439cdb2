package io.balsa.raft.objects;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks the class of a replicated object that calls {@link ObjectContext#caller}. Its group then records the callers in the log. */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface UsesCaller {
  /**
   * The version of the object that has added this annotation. For an existing group, it must be one that no earlier release had.
   * Commands have callers once the group has finalized it.
   */
  int since();
}
