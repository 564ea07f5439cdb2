apiVersion: batch/v1
kind: Job
metadata: {name: billing-bootstrap}
spec:
  ttlSecondsAfterFinished: 600
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: bootstrap
          image: billing # your image, with the executable jar
          command: [java, -cp, /app.jar, -Dloader.main=io.balsa.raft.server.AdminCommand,
                    org.springframework.boot.loader.launch.PropertiesLauncher]
          args: [--timeout=600, "billing-0.billing-pods:2380", bootstrap]
