// Commands that recreate the ingress network for nodes whose MTU is lower than Docker assumes.

/** Run these on a manager while no service publishes an ingress port. `mtu` is the nodes' MTU in bytes. */
export const ingressCommands = (mtu: number): string[] => [
  // Without `echo y`, the prompt would consume the next pasted line. The loop waits until the network is gone.
  'echo y | docker network rm ingress && while docker network inspect ingress >/dev/null 2>&1; do sleep 1; done',
  `docker network create --driver overlay --ingress --opt com.docker.network.driver.mtu=${mtu} ingress`,
]
