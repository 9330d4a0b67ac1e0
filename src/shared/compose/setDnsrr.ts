import type { StackSource } from '../model/swarm/stack.ts'
import { setComposeValue } from './setComposeValue.ts'

const DNSRR = { key: 'endpoint_mode', value: 'dnsrr', sinceMinor: 2 }

/** Sets `deploy.endpoint_mode: dnsrr`. Returns null if a service cannot be edited automatically. */
export const setDnsrr = (source: StackSource, services: readonly string[]): StackSource | null =>
  services.reduce<StackSource | null>(
    (edited, key) => edited && setComposeValue(edited, { ...DNSRR, at: ['services', key, 'deploy'] }),
    source,
  )
