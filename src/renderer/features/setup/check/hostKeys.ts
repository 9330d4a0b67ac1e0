// Collects the host keys that the user has not verified yet.
import type { MachineFinding, Setup } from '#shared/model/setup/setup.ts'
import { hostKeyOf, type HostKeyDetails } from '../../connections/sshErrorDetails.ts'
import type { KeyToVerify } from '../../connections/HostKeyPrompt.tsx'

const unknownKeyOf = (findings: readonly MachineFinding[]): HostKeyDetails | null => {
  const error = findings.find((each) => each.error?.code === 'ssh.hostKeyUnknown')?.error
  return error === undefined || error === null ? null : hostKeyOf(error)
}

export interface UnknownKey extends KeyToVerify {
  /** The servers that cannot be reached until this key is trusted. A jump host's key can affect several. */
  readonly machineIds: readonly string[]
}

export function findUnknownKeys(
  { checks }: Pick<Setup, 'checks'>,
  names: ReadonlyMap<string, string>,
): readonly UnknownKey[] {
  const keysById = new Map<string, { readonly key: HostKeyDetails; readonly machineIds: string[] }>()
  for (const { machineId, findings } of checks) {
    const key = unknownKeyOf(findings)
    if (key === null) continue
    const keyId = `${key.host}:${key.port} ${key.fingerprint}`
    const existing = keysById.get(keyId)
    if (existing === undefined) keysById.set(keyId, { key, machineIds: [machineId] })
    else existing.machineIds.push(machineId)
  }
  return [...keysById.values()].map(({ key, machineIds }) => {
    const [first = ''] = machineIds
    const name = names.get(first) ?? key.host
    return {
      key,
      machineIds,
      label: machineIds.length > 1 ? `${key.host} (jump host for ${machineIds.length} servers)` : name,
    }
  })
}
