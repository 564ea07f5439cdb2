package pinned.tutorial;

/** A service that hands out ticket numbers. */
public interface Tickets {
  long next();
}
