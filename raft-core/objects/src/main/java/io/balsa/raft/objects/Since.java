package io.balsa.raft.objects;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks what a {@linkplain ReplicatedObject#hosting(Class, java.util.function.Supplier, Codec, int) version of an object} has added: a method of a replicated
 * interface, or a field, record component, enum constant or subtype in its parameters. A command that uses it is refused
 * until the group has finalized that version. A field counts as used unless it is null, 0, false, or an empty {@code Optional},
 * collection or map.
 *
 * <p>Without this annotation, the command reaches the older replicas, which stop until they are upgraded.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.FIELD, ElementType.TYPE})
public @interface Since {
  int value();
}
