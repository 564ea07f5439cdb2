package io.balsa.raft;

import static io.balsa.raft.HouseRulesTest.ROOT;
import static io.balsa.raft.HouseRulesTest.files;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The public API of all published modules, which the property {@code api.sources} of the root POM selects. */
final class ApiTest {
  private static final int CORE_TYPES_MAX = 63;
  private static final String HEADER =
      "# The public API of this module's sources. Generated; see docs/internals/releasing.md.\n";

  private static final Map<Path, ApiListing> LISTINGS = new HashMap<>();

  /** {@code ./mvnw -Pfix verify} rewrites the files, so that their diff shows each change of the API. */
  @ParameterizedTest
  @MethodSource("publishedModules")
  void apiFileMatchesSources(Path module) throws IOException {
    Path file = module.resolve("api.txt");
    String api = HEADER + listing(module).text();
    if (Boolean.getBoolean("scenario.rewrite")) {
      Files.writeString(file, api);
    }
    assertThat(file).as("if the change is intended, run ./mvnw -Pfix verify").hasContent(api);
  }

  @Test
  void everyPatternSelectsASource() throws IOException {
    for (String pattern : patterns()) {
      assertThat(matching(ROOT, "**/src/main/java/" + pattern)).as(pattern).isNotEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"raft-core/core", "raft-core/archive", "raft-core/server", "raft-transport-netty"})
  void descriptorExportsThePackagesOfTheApi(String folder) throws IOException {
    Path sources = ROOT.resolve(folder).resolve("src/main/java");
    assertThat(apiSources(ROOT.resolve(folder)))
        .map(file -> sources.relativize(file.getParent()).toString().replaceAll("[/\\\\]", "."))
        .hasSameElementsAs(find("exports (\\S+);", sources.resolve("module-info.java")));
  }

  /** If the API named an internal type, applications would need a type that any release may change. */
  @Test
  void apiNamesNoInternalType() throws IOException {
    Map<String, String> api = new TreeMap<>();
    for (Path module : publishedModules()) {
      for (String type : listing(module).text().split("\n\n")) {
        api.put(type.strip().replaceFirst("(?s):.*", ""), type);
      }
    }
    Map<String, Path> sources = new TreeMap<>();
    matching(ROOT, "**/src/main/java/io/**").forEach(file -> sources.put(typeOf(file), file));
    List<String> leaks = new ArrayList<>();
    for (Map.Entry<String, String> type : api.entrySet()) {
      Path file = sources.get(type.getKey().replaceFirst("(\\.[A-Z]\\w*).*", "$1"));
      for (String name : file == null ? Set.<String>of() : namedTypes(type.getValue(), file)) {
        if (sources.containsKey(name) && !api.containsKey(name)) {
          leaks.add(type.getKey() + " names " + name);
        }
      }
    }
    assertThat(leaks).isEmpty();
  }

  private static String typeOf(Path source) {
    return source.toString().replaceAll("[/\\\\]", ".").replaceFirst(".*main.java.(.*).java", "$1");
  }

  /** Qualifies the names in a type's listing with the imports of its source, or else with its package. */
  private static Set<String> namedTypes(String listing, Path source) throws IOException {
    List<String> imports = find("import (\\S+);", source);
    String ownPackage = typeOf(source).replaceFirst("\\.\\w+$", "");
    return Pattern.compile("(?<![.\\w]|permits )[A-Z]\\w+")
        .matcher(listing)
        .results()
        .map(name -> "." + name.group())
        .map(name ->
            imports.stream()
                .filter(each -> each.endsWith(name))
                .findAny()
                .orElse(ownPackage + name))
        .collect(Collectors.toSet());
  }

  @Test
  void coreStaysSmall() throws IOException {
    assertThat(listing(ROOT.resolve("raft-core/core")).names())
        .filteredOn(topLevel -> topLevel.matches("[a-z.]+\\w+"))
        .hasSizeBetween(1, CORE_TYPES_MAX);
  }

  @Test
  void billOfMaterialsListsAllPublishedModules() throws IOException {
    List<String> artifacts = new ArrayList<>();
    for (Path module : publishedModules()) {
      artifacts.addAll(find("(?m)^  <artifactId>(.*)<", module.resolve("pom.xml")));
    }
    assertThat(find("(?m)^ {8}<artifactId>(.*)<", ROOT.resolve("raft-core/bom/pom.xml")))
        .hasSameElementsAs(artifacts);
  }

  private static List<Path> publishedModules() throws IOException {
    List<Path> modules = new ArrayList<>();
    for (Path pom : files("pom.xml")) {
      String text = Files.readString(pom);
      if (text.contains("<publishing.skip>false") && !text.contains("<packaging>pom")) {
        modules.add(pom.getParent());
      }
    }
    return modules;
  }

  private static ApiListing listing(Path module) throws IOException {
    ApiListing listing = LISTINGS.get(module);
    if (listing == null) {
      listing = ApiListing.of(apiSources(module));
      LISTINGS.put(module, listing);
    }
    return listing;
  }

  private static List<Path> apiSources(Path module) throws IOException {
    return matching(module, "src/main/java/{" + String.join(",", patterns()) + "}");
  }

  private static List<String> patterns() throws IOException {
    String property = find("<api.sources>([^<]+)<", ROOT.resolve("pom.xml")).get(0);
    return List.of(property.strip().split(",\\s*"));
  }

  private static List<Path> matching(Path directory, String glob) {
    PathMatcher matcher = directory.getFileSystem().getPathMatcher("glob:" + glob);
    return files(".java").stream()
        .filter(file -> file.startsWith(directory) && matcher.matches(directory.relativize(file)))
        .toList();
  }

  private static List<String> find(String regex, Path file) throws IOException {
    return Pattern.compile(regex)
        .matcher(Files.readString(file))
        .results()
        .map(match -> match.group(1))
        .toList();
  }
}
