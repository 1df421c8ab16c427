apiVersion: v1
kind: Service
metadata:
  {{- include "swift-etcd.metadata" (list . "") | nindent 2 }}
spec:
  clusterIP: None
  # A member is ready only once it has found the others by these names.
  publishNotReadyAddresses: true
  selector:
    {{- include "swift-etcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "swift-etcd.metadata" (list . "-client") | nindent 2 }}
spec:
  selector:
    {{- include "swift-etcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
