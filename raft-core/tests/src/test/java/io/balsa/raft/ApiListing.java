package io.balsa.raft;

import static java.util.stream.Collectors.joining;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * The public and protected types and members of source files that aren't marked as internal, as text.
 * It only parses the files, so the modules needn't be built.
 * The text is sorted and has no names of parameters: it changes only if the API does.
 */
final class ApiListing {
  private static final Set<String> ANNOTATIONS = Set.of("Deprecated", "Nullable");
  private static final Set<String> MODIFIERS =
      Set.of("protected", "abstract", "default", "static", "final", "sealed", "non-sealed");
  private static final Set<String> METHODS_OF_OBJECT = Set.of("equals", "hashCode", "toString");

  /** The text of each type by its qualified name. */
  private final SortedMap<String, String> types = new TreeMap<>();

  private ApiListing() {}

  static ApiListing of(List<Path> sources) throws IOException {
    ApiListing listing = new ApiListing();
    if (sources.isEmpty()) {
      return listing;
    }
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      JavacTask parser =
          (JavacTask)
              compiler.getTask(
                  null,
                  files,
                  null,
                  List.of("-proc:none"),
                  null,
                  files.getJavaFileObjectsFromPaths(sources));
      for (CompilationUnitTree file : parser.parse()) {
        for (Tree declaration : file.getTypeDecls()) {
          if (declaration instanceof ClassTree type
              && has(type.getModifiers(), Modifier.PUBLIC)
              && !isMarked(type.getModifiers(), "Internal")) {
            listing.add(String.valueOf(file.getPackageName()), type);
          }
        }
      }
    }
    return listing;
  }

  /** Returns the qualified names of all types. */
  Set<String> names() {
    return types.keySet();
  }

  String text() {
    return types.values().stream().map(type -> "\n" + type).collect(joining());
  }

  private void add(String owner, ClassTree type) {
    String name = owner + "." + type.getSimpleName();
    SortedSet<String> members = new TreeSet<>();
    for (Tree member : type.getMembers()) {
      if (member instanceof ClassTree nested && isVisible(nested.getModifiers(), type)) {
        add(name, nested);
      } else if (member instanceof VariableTree field && isVisible(field.getModifiers(), type)) {
        members.add(field.getName() + ": " + typeOf(field));
      } else if (member instanceof MethodTree method
          && isVisible(method.getModifiers(), type)
          && !isImplied(method, type)) {
        members.add(signature(method));
      }
    }
    if (isMarked(type.getModifiers(), "MayGrow")) {
      instanceFields(type).stream()
          .filter(field -> !isMarked(field.getModifiers(), "Internal"))
          .forEach(field -> members.add(field.getName() + "(): " + field.getType()));
    }
    if (type.getKind() == Tree.Kind.CLASS
        && type.getMembers().stream().noneMatch(ApiListing::isConstructor)) {
      members.add("new()");
    }
    types.put(
        name,
        name
            + ": "
            + declaration(type)
            + members.stream().map(member -> "\n  " + member).collect(joining())
            + "\n");
  }

  private static String declaration(ClassTree type) {
    return modifiers(type.getModifiers())
        + type.getKind().name().toLowerCase(Locale.ROOT)
        + list("<", type.getTypeParameters(), ">")
        + (type.getKind() == Tree.Kind.RECORD ? components(type) : "")
        + list(" extends ", Stream.ofNullable(type.getExtendsClause()).toList(), "")
        + list(isInterface(type) ? " extends " : " implements ", type.getImplementsClause(), "")
        + list(" permits ", type.getPermitsClause(), "");
  }

  private static String components(ClassTree record) {
    if (isMarked(record.getModifiers(), "MayGrow")) {
      return " that may grow";
    }
    return instanceFields(record).stream()
        .map(field -> typeOf(field).replaceFirst("\\bfinal ", "") + " " + field.getName())
        .collect(joining(", ", "(", ")"));
  }

  private static String signature(MethodTree method) {
    String parameters =
        method.getParameters().stream().map(ApiListing::typeOf).collect(joining(", ", "(", ")"));
    String result =
        modifiers(method.getModifiers())
            + list("<", method.getTypeParameters(), "> ")
            + Objects.toString(method.getReturnType(), "");
    return (isConstructor(method) ? "new" : method.getName())
        + parameters
        + (result.isEmpty() ? "" : ": " + result.strip())
        + list(" throws ", method.getThrows(), "");
  }

  private static String typeOf(VariableTree variable) {
    String type = modifiers(variable.getModifiers()) + variable.getType();
    boolean varargs = variable.toString().endsWith("... " + variable.getName());
    return varargs ? type.replaceFirst("\\[]$", "...") : type;
  }

  private static String modifiers(ModifiersTree modifiers) {
    return Stream.concat(
            modifiers.getAnnotations().stream()
                .map(annotation -> annotation.getAnnotationType().toString())
                .filter(ANNOTATIONS::contains)
                .map(name -> "@" + name),
            modifiers.getFlags().stream().map(Modifier::toString).filter(MODIFIERS::contains))
        .map(word -> word + " ")
        .collect(joining());
  }

  private static String list(String prefix, List<? extends Tree> trees, String suffix) {
    return trees.isEmpty()
        ? ""
        : trees.stream().map(Tree::toString).collect(joining(", ", prefix, suffix));
  }

  /** Returns whether the type would have the method without its declaration, like a record its canonical constructor. */
  private static boolean isImplied(MethodTree method, ClassTree type) {
    if (isConstructor(method) && type.getKind() == Tree.Kind.RECORD) {
      return namesOf(method.getParameters()).equals(namesOf(instanceFields(type)));
    }
    return METHODS_OF_OBJECT.contains(method.getName().toString())
        && method.getModifiers().toString().contains("@Override");
  }

  private static List<String> namesOf(List<? extends VariableTree> variables) {
    return variables.stream().map(each -> each.getType() + " " + each.getName()).toList();
  }

  private static List<VariableTree> instanceFields(ClassTree type) {
    return type.getMembers().stream()
        .filter(VariableTree.class::isInstance)
        .map(VariableTree.class::cast)
        .filter(field -> !has(field.getModifiers(), Modifier.STATIC))
        .toList();
  }

  private static boolean isVisible(ModifiersTree member, ClassTree owner) {
    if (isMarked(member, "Internal")) {
      return false;
    }
    return isInterface(owner)
        ? !has(member, Modifier.PRIVATE)
        : has(member, Modifier.PUBLIC) || has(member, Modifier.PROTECTED);
  }

  private static boolean isMarked(ModifiersTree modifiers, String annotation) {
    return modifiers.getAnnotations().stream()
        .anyMatch(each -> each.getAnnotationType().toString().equals(annotation));
  }

  private static boolean isInterface(ClassTree type) {
    return type.getKind() == Tree.Kind.INTERFACE || type.getKind() == Tree.Kind.ANNOTATION_TYPE;
  }

  private static boolean isConstructor(Tree member) {
    return member instanceof MethodTree method && method.getName().contentEquals("<init>");
  }

  private static boolean has(ModifiersTree modifiers, Modifier modifier) {
    return modifiers.getFlags().contains(modifier);
  }
}
