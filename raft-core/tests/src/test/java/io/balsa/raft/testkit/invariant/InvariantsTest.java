package io.balsa.raft.testkit.invariant;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class InvariantsTest {
  /** A property that overrides a method must receive the events of that method. */
  @Test
  void everyPropertyReceivesItsEvents() {
    JavaClasses classes = new ClassFileImporter().importPackagesOf(Property.class);
    Set<String> events =
        classes.get(Property.class).getMethods().stream()
            .map(JavaMethod::getName)
            .filter(name -> name.startsWith("on"))
            .collect(Collectors.toSet());
    Set<String> expected = new TreeSet<>();
    for (JavaClass type : classes) {
      boolean isProperty = type.isAssignableTo(Property.class) && !type.isInterface();
      if (isProperty && !type.isEquivalentTo(Invariants.class)) {
        type.getMethods().stream()
            .filter(method -> events.contains(method.getName()))
            .forEach(method -> expected.add(type.getSimpleName() + "." + method.getName()));
      }
    }
    Set<String> calls =
        classes.get(Invariants.class).getMethodCallsFromSelf().stream()
            .filter(call -> call.getOrigin().getName().equals(call.getName()))
            .map(call -> call.getTargetOwner().getSimpleName() + "." + call.getName())
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(expected).hasSizeGreaterThan(30);
    assertThat(calls).isEqualTo(expected);
  }
}
