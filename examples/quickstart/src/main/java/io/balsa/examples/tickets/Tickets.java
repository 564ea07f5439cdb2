package io.balsa.examples.tickets;

/** A service that hands out ticket numbers. */
public interface Tickets {
  long next();
}
