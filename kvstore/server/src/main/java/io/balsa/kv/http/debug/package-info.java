/** Pages for the analysis of a running member: thread dumps and Flight Recorder files. */
@NullMarked
package io.balsa.kv.http.debug;

import org.jspecify.annotations.NullMarked;
