@NullMarked
package io.balsa.spring;

import org.jspecify.annotations.NullMarked;
