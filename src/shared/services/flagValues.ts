// Formats flag values for `docker service create` and `docker service update`.
import type { PortSetting } from './serviceChange.ts'
import { csvFlag } from '../text/shellQuote.ts'

/** For example, `published=80,target=8080`. */
export function publishFlag(port: PortSetting): string {
  return csvFlag([
    ...(port.published === null ? [] : [['published', String(port.published)] as const]),
    ['target', String(port.target)],
    ...(port.protocol === 'tcp' ? [] : [['protocol', port.protocol] as const]),
    ...(port.mode === 'ingress' ? [] : [['mode', port.mode] as const]),
  ])
}

interface Mount {
  readonly type: 'volume' | 'bind' | 'tmpfs'
  readonly source?: string
  readonly target: string
  readonly readOnly?: boolean
  readonly noCopy?: boolean | undefined
  readonly sizeBytes?: number | null
}

/** For example, `type=volume,source=data,target=/data`. */
export function mountFlag({
  type,
  source = '',
  target,
  readOnly = false,
  noCopy = false,
  sizeBytes = null,
}: Mount): string {
  return csvFlag([
    ['type', type],
    ...(source === '' || type === 'tmpfs' ? [] : [['source', source] as const]),
    ['target', target],
    ...(readOnly ? [['readonly'] as const] : []),
    ...(noCopy && type === 'volume' ? [['volume-nocopy'] as const] : []),
    ...(sizeBytes === null || type !== 'tmpfs' ? [] : [['tmpfs-size', String(sizeBytes)] as const]),
  ])
}

/** Converts nano-CPUs to cores with up to nine decimals: 500000000 → `0.5`. */
export function formatNanoCpus(nanoCpus: number): string {
  const whole = Math.floor(nanoCpus / 1e9)
  const rest = String(nanoCpus % 1e9)
    .padStart(9, '0')
    .replace(/0+$/, '')
  return rest === '' ? String(whole) : `${whole}.${rest}`
}

/** Uses the Docker CLI's format, such as `512m`. */
export function memoryFlag(bytes: number): string {
  for (const [unit, size] of [
    ['g', 1024 ** 3],
    ['m', 1024 ** 2],
    ['k', 1024],
  ] as const) {
    if (bytes % size === 0) return `${bytes / size}${unit}`
  }
  return String(bytes)
}
