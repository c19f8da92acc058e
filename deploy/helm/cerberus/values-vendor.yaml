# Values for a vendor whose nodes are the members of its seals; see docs/operate/scale.md.
# Also set image, tokenSecret and seals.vendor, and external.domain for buyers outside Kubernetes.

# Two members on one machine would fail together, and share its network link.
antiAffinity: required

# A member garbles one row on each CPU of the limit. Without a limit it would size itself by the
# machine. Seals get half of the memory, unless seals.sealMemoryBytes says otherwise.
resources:
  requests: { cpu: "4", memory: 8Gi }
  limits: { cpu: "4", memory: 8Gi }
