@NullMarked
package com.fasterxml.jackson.databind.annotation;

import org.jspecify.annotations.NullMarked;
