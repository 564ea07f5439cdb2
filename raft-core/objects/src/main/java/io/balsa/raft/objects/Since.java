package io.balsa.raft.objects;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks what a {@linkplain ReplicatedObject#hosting(Class, java.util.function.Supplier, Codec, int) version of an object} has added: a method of a replicated
 * interface, or a field, record component, enum constant or subtype. Until the group has finalized that version:
 *
 * <ul>
 *   <li>A command that uses the addition is refused. A field is unused while it has the value that it gets when old data is read:
 *       usually null, 0, false or empty.
 *   <li>Snapshots, results and events leave the field out. In the state, it begins at the finalization, with the value that it has in
 *       a new object.
 *   <li>A snapshot, result or event with the enum constant or subtype is refused.
 * </ul>
 *
 * <p>Without this annotation, the addition reaches the older replicas, which stop until they are upgraded. See
 * {@code docs/library/new-versions.md}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.FIELD, ElementType.TYPE})
public @interface Since {
  int value();
}
