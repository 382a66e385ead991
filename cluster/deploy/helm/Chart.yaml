apiVersion: v2
name: edgerelay
description: A self-hosted webhook gateway
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
