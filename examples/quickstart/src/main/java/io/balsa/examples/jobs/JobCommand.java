package io.balsa.examples.jobs;

import io.balsa.examples.service.ServiceCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The command line of {@code examples/bin/jobs}. */
@Command(name = "jobs")
public final class JobCommand extends ServiceCommand {
  private JobCommand() {
    super(JobService::host);
  }

  public static void main(String[] args) {
    new JobCommand().executeAndExit(args);
  }

  @Command(name = "add", description = "Adds a job.")
  void add(@Parameters(paramLabel = "TASK") String task) {
    System.out.println(JobService.queue(connect()).sync().add(task));
  }

  @Command(name = "list", description = "Prints the unfinished jobs.")
  void list() {
    System.out.println(JobService.queue(connect()).sync().unfinished());
  }

  @Command(
      name = "work",
      description = "Takes jobs and prints them, until this process is stopped.")
  void work() {
    runUntilStopped(client -> JobService.work(client, System.out::println));
  }
}
