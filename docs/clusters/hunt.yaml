# Runs a club on Kubernetes. hunting/kubernetes.md in the manual explains it.
# Set the image, the number of replicas, and the size of a pod and its volume.
apiVersion: v1
kind: Service
metadata:
  name: hunt
spec:
  # Gives the pods the names hunt-0.hunt, hunt-1.hunt and so on, which the invitation lists.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: hunt }
  ports:
    - { name: peers, port: 5001 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hunt
spec:
  serviceName: hunt
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: hunt }
  template:
    metadata:
      labels: { app: hunt }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise each start would make the node's key readable for the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: node
          image: registry.example.org/gimps-node
          # A StatefulSet restarts a pod that exits, so the node stays after its range, and after `leave`.
          args: [join, /club/club.txt, --cores, all, --name, $(POD_NAME), --stay-after-leave]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: peers, containerPort: 5001 }
            - { name: http, containerPort: 8080 }
          # --cores all and the memory for P-1 follow these limits.
          resources:
            limits: { cpu: "2", memory: 4Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # The first start measures the cores, which takes up to a few minutes.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 60
          readinessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 30
            timeoutSeconds: 10
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 60
            timeoutSeconds: 30
            failureThreshold: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: club, mountPath: /club, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: club
          secret: { secretName: club, defaultMode: 0440 }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 40Gi }
---
# Other pods may reach only the port for peers, which needs the club's key.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hunt
spec:
  podSelector:
    matchLabels: { app: hunt }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: 5001 }
