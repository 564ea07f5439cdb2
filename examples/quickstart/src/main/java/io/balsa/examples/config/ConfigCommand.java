package io.balsa.examples.config;

import io.balsa.examples.service.ServiceCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The command line of {@code examples/bin/config}. */
@Command(name = "config")
public final class ConfigCommand extends ServiceCommand {
  private ConfigCommand() {
    super(ConfigService::host);
  }

  public static void main(String[] args) {
    new ConfigCommand().executeAndExit(args);
  }

  @Command(name = "set", description = "Sets a key.")
  void set(
      @Parameters(paramLabel = "KEY") String key, @Parameters(paramLabel = "VALUE") String value) {
    System.out.println(ConfigService.config(connect()).sync().set(key, value));
  }

  @Command(name = "compare-and-set", description = "Sets a key if it still has this revision.")
  void compareAndSet(
      @Parameters(paramLabel = "KEY") String key,
      @Parameters(paramLabel = "REVISION") long revision,
      @Parameters(paramLabel = "VALUE") String value) {
    System.out.println(ConfigService.config(connect()).sync().compareAndSet(key, revision, value));
  }

  @Command(name = "list", description = "Prints the settings with a prefix.")
  void list(@Parameters(paramLabel = "PREFIX") String prefix) {
    System.out.println(ConfigService.config(connect()).sync().list(prefix));
  }

  @Command(name = "register", description = "Keeps a key until this process ends.")
  void register(
      @Parameters(paramLabel = "KEY") String key, @Parameters(paramLabel = "VALUE") String value) {
    runUntilStopped(client -> ConfigService.register(client, key, value));
  }

  @Command(
      name = "watch",
      description = "Prints the settings with a prefix, and then their changes.")
  void watch(@Parameters(paramLabel = "PREFIX") String prefix) {
    runUntilStopped(
        client -> ConfigService.watch(client, prefix, System.out::println, System.out::println));
  }
}
