// Runs the JUnit classes that are named, and writes a line for each test into the file "outcomes".
import java.io.FileOutputStream;
import java.io.PrintStream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

public class Outcomes implements TestExecutionListener {
  static PrintStream out;
  static String suite;

  static void note(String outcome, TestIdentifier test, String reason) {
    String name = (suite + "." + test.getLegacyReportingName()).replaceAll("\\s+", " ");
    out.println(outcome + "\t" + name + "\t" + reason.replaceAll("\\s+", " "));
  }

  public void executionSkipped(TestIdentifier test, String reason) {
    note("skip", test, reason);
  }

  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    String reason = result.getThrowable().map(Object::toString).orElse("");
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      note("FAIL", test, reason);
      System.out.println("== " + suite + "." + test.getLegacyReportingName());
      result.getThrowable().get().printStackTrace(System.out);
    } else if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
      note("skip", test, reason);
    } else if (test.isTest()) {
      note("ok", test, reason);
    }
  }

  public static void main(String[] classes) throws Exception {
    out = new PrintStream(new FileOutputStream("outcomes"), true, "UTF-8");
    Launcher launcher = LauncherFactory.create();
    PostDiscoveryFilter withoutProxy =
        test -> FilterResult.includedIf(!test.getDisplayName().contains("WithBrokenNetwork"));
    for (String name : classes) {
      suite = name.replace("org.postgresql.", "");
      launcher.execute(
          LauncherDiscoveryRequestBuilder.request()
              .selectors(DiscoverySelectors.selectClass(name))
              .filters(withoutProxy)
              .build(),
          new Outcomes());
    }
    System.exit(0);
  }
}
