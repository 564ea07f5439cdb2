package io.balsa.kv.ctl.output;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the output formats of a command, if they differ from {@link Printer.Format#OF_REPLIES}. On a class, also
 * applies to the subcommands that are methods of this class.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface OutputFormats {
  Printer.Format[] value();
}
