"""The packages, and the machines and Kubernetes that they are installed on."""
