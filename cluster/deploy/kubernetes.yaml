# Rendered from the chart in helm. Do not edit.
---
# Source: edgerelay/templates/network-policy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: edgerelay
  labels:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: edgerelay
      app.kubernetes.io/instance: edgerelay
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
    - ports: [{port: cluster}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: edgerelay
              app.kubernetes.io/instance: edgerelay

---
# Source: edgerelay/templates/disruption-budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: edgerelay
  labels:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: edgerelay
      app.kubernetes.io/instance: edgerelay

---
# Source: edgerelay/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: edgerelay
  labels:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: kubectl
data:
  config.yaml: |
    admin-key-file: /etc/edgerelay/secret/admin.key
    cluster-ca: /etc/edgerelay/secret/ca.pem
    data-dir: /data
    http-addr: :8080
    join: edgerelay-nodes:7070
    join-token-file: /etc/edgerelay/secret/join.token
    log-format: json
    shutdown-delay: 5s

---
# Source: edgerelay/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: edgerelay
  labels:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: edgerelay/templates/services.yaml
# The nodes find each other by this name before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: edgerelay-nodes
  labels:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: kubectl
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
  ports:
    - name: cluster
      port: 7070
    - name: http
      port: 8080

---
# Source: edgerelay/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: edgerelay
  labels:
    app.kubernetes.io/name: edgerelay
    app.kubernetes.io/instance: edgerelay
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: kubectl
spec:
  replicas: 3
  serviceName: edgerelay-nodes
  # A new cluster needs all its nodes to become ready. Upgrades still restart one node after the other.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: edgerelay
      app.kubernetes.io/instance: edgerelay
  template:
    metadata:
      labels:
        app.kubernetes.io/name: edgerelay
        app.kubernetes.io/instance: edgerelay
        app.kubernetes.io/version: "0.7.0"
        app.kubernetes.io/managed-by: kubectl
      annotations:
        checksum/config: 6f85ee5b19101c97bea5f6d4a4cc5f520799ff2fd09809852986aee63070aa91
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Without Honor, a tainted machine counts as an empty one, and no other machine may take a second pod.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: edgerelay
              app.kubernetes.io/instance: edgerelay
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: edgerelay
              app.kubernetes.io/instance: edgerelay
      initContainers:
        # Makes the node's certificate. Only this container sees the CA's key.
        - name: certificate
          image: edgerelay:0.7.0
          imagePullPolicy: IfNotPresent
          args: [cluster, init-ca, --dir=/certs, $(POD_NAME)]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - {name: certs, mountPath: /certs}
            - {name: ca, mountPath: /certs/ca.pem, subPath: ca.pem, readOnly: true}
            - {name: ca, mountPath: /certs/ca.key, subPath: ca.key, readOnly: true}
            - {name: ca, mountPath: /certs/join.token, subPath: join.token, readOnly: true}
      containers:
        - name: edgerelay
          image: edgerelay:0.7.0
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --config=/etc/edgerelay/config.yaml
            - --cluster-addr=[$(POD_IP)]:7070
            - --cluster-cert=/certs/$(POD_NAME).pem
            - --cluster-key=/certs/$(POD_NAME).key
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            # Kubernetes 1.35 and later copies this label from the machine to the pod.
            - name: EDGERELAY_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # For commands: kubectl exec edgerelay-0 -- edgerelay doctor
            - name: EDGERELAY_API_KEY
              valueFrom: {secretKeyRef: {name: edgerelay, key: admin.key}}
          ports:
            - {name: http, containerPort: 8080}
            - {name: cluster, containerPort: 7070}
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: HTTP}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTP}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: config, mountPath: /etc/edgerelay/config.yaml, subPath: config.yaml, readOnly: true}
            - {name: secret, mountPath: /etc/edgerelay/secret, readOnly: true}
      volumes:
        - name: config
          configMap: {name: edgerelay}
        - name: secret
          secret:
            secretName: edgerelay
            defaultMode: 0440
            items:
              - {key: admin.key, path: admin.key}
              - {key: join.token, path: join.token}
              - {key: ca.pem, path: ca.pem}
        - name: certs
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        - name: ca
          secret:
            secretName: edgerelay
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
