apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "swift-etcd.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "swift-etcd.selector" . | nindent 6 }}
