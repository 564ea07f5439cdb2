/** What the configuration service, the job queue and the ledger share. */
@NullMarked
package io.balsa.examples.service;

import org.jspecify.annotations.NullMarked;
