package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;

/**
 * The certificates and kubeconfig files of a control plane. The store has its own authority, so that Kubernetes' users
 * can't connect to it. Immutable.
 */
record ControlPlaneKeys(
    CertificateAuthority storeAuthority,
    Identity storeRoot,
    Identity storeClient,
    CertificateAuthority authority,
    Identity server,
    Identity serviceAccounts,
    Identity admin,
    Path controllerManager,
    Path scheduler) {

  /** Creates new keys for all programs. */
  static ControlPlaneKeys create(ControlPlaneSpec spec) {
    CertificateAuthority store =
        new CertificateAuthority(spec.keysDir().resolve("store"), "store-ca");
    CertificateAuthority authority = new CertificateAuthority(spec.keysDir(), "kubernetes-ca");
    Identity admin = authority.issue("admin", "O=system:masters,CN=kubernetes-admin");
    writeKubeconfig(spec.kubeconfig(), spec, authority, admin);
    return new ControlPlaneKeys(
        store,
        store.issue(StoreUsers.ROOT),
        store.issue(StoreUsers.API_SERVER),
        authority,
        authority.issue("server", "CN=control-plane"),
        authority.issue("service-accounts"),
        admin,
        controller(KubernetesPrograms.CONTROLLER_MANAGER, spec, authority),
        controller(KubernetesPrograms.SCHEDULER, spec, authority));
  }

  private static Path controller(
      String name, ControlPlaneSpec spec, CertificateAuthority authority) {
    Identity identity = authority.issue(name, "CN=system:" + name);
    return writeKubeconfig(spec.keysDir().resolve(name + ".kubeconfig"), spec, authority, identity);
  }

  private static Path writeKubeconfig(
      Path file, ControlPlaneSpec spec, CertificateAuthority authority, Identity user) {
    String text =
        """
        apiVersion: v1
        kind: Config
        clusters:
        - name: balsa
          cluster:
            server: https://%s:%d
            certificate-authority-data: %s
        users:
        - name: user
          user:
            client-certificate-data: %s
            client-key-data: %s
        contexts:
        - name: balsa
          context:
            cluster: balsa
            user: user
        current-context: balsa
        """;
    return Trees.replace(
        file,
        String.format(
            text,
            FreePorts.HOST,
            spec.port(),
            base64(authority.identity().bundle().getCertificatePEM()),
            base64(user.bundle().getCertificatePathPEM()),
            base64(user.bundle().getPrivateKeyPEM())));
  }

  private static String base64(String pem) {
    return Base64.getEncoder().encodeToString(pem.getBytes(StandardCharsets.US_ASCII));
  }
}
