package com.fasterxml.jackson.databind.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Stands in for Jackson 2's annotation of this name, so that the tests need only one Jackson. */
@Retention(RetentionPolicy.RUNTIME)
public @interface JsonNaming {}
