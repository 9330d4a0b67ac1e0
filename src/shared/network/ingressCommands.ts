// Commands that recreate the ingress network with a lower MTU. They are needed if the MTU of the nodes'
// network is lower than Docker's default.

/**
 * The commands must run on a manager, and they work only if no service publishes a port in ingress mode.
 * `mtu` is the MTU of the nodes' network in bytes.
 */
export const ingressCommands = (mtu: number): string[] => [
  // `echo y` answers Docker's confirmation prompt, which would otherwise consume the next pasted command.
  // The loop waits until the network has been removed.
  'echo y | docker network rm ingress && while docker network inspect ingress >/dev/null 2>&1; do sleep 1; done',
  `docker network create --driver overlay --ingress --opt com.docker.network.driver.mtu=${mtu} ingress`,
]
