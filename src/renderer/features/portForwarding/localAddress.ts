import type { PortForward } from '#shared/model/containers/portForward.ts'

/** The URL of a forwarded port. It works only on the computer that runs Swarmdeck. */
export const localAddress = ({ port, localPort }: PortForward): string =>
  `${port === 443 || port === 8443 ? 'https' : 'http'}://127.0.0.1:${localPort}`
