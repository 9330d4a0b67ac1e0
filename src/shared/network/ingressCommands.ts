// The docker commands that make the network ingress anew, for machines whose packets are smaller than Docker takes for granted.

/** @param mtu of the machines, in bytes. To be run on a manager while no service publishes a port through the mesh. */
export const ingressCommands = (mtu: number): string[] => [
  // It asks, and would take the next pasted line for the answer. The name is free only a moment after it has gone.
  'echo y | docker network rm ingress && while docker network inspect ingress >/dev/null 2>&1; do sleep 1; done',
  `docker network create --driver overlay --ingress --opt com.docker.network.driver.mtu=${mtu} ingress`,
]
