"""Benchmarks that need no Kubernetes cluster."""
