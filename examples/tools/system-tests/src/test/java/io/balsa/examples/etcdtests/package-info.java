@NullMarked
package io.balsa.examples.etcdtests;

import org.jspecify.annotations.NullMarked;
