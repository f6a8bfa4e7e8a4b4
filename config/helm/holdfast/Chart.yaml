apiVersion: v2
name: holdfast
description: A replicated lock store with fencing tokens
type: application
version: 1.0.0-SNAPSHOT
appVersion: 1.0.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
