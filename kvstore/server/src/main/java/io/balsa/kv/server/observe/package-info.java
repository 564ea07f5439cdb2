/** What a member observes outside its engine: its process, its certificates and its settings. Sampled on separate executors. */
@NullMarked
package io.balsa.kv.server.observe;

import org.jspecify.annotations.NullMarked;
