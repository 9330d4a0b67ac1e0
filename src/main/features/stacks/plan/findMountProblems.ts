// Finds volume mounts that Docker accepts but that would fail at runtime.
import { withPath } from '#shared/util/json.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { escapePassword, hasUnescapedPasswordComma } from '#shared/storage/volumeOptions.ts'
import { mountsOf, type MountSpec } from '#shared/services/dockerSpec.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'

const MOUNTS = ['TaskTemplate', 'ContainerSpec', 'Mounts']
const OPTIONS = ['VolumeOptions', 'DriverConfig', 'Options']

/**
 * Finds CIFS passwords with an unescaped comma, which the kernel reads as the end of the password.
 * @returns the problems, and a copy of the requests in which passwords from variables are escaped. Without
 * the escaping, password masking would also stop at the comma and reveal the rest.
 */
export function checkSharePasswords(
  requests: StackRequests,
  variables: Readonly<Record<string, string>>,
): { readonly requests: StackRequests; readonly findings: PlanFinding[] } {
  const withComma = Object.entries(variables).filter(([, value]) => value.replaceAll(',,', '').includes(','))
  const findings = new Map<string, PlanFinding>()
  const checkMount = (mount: MountSpec): MountSpec => {
    const { type = '', o: options = '' } = mount.VolumeOptions?.DriverConfig?.Options ?? {}
    if (!/^(?:cifs|smb3?)$/.test(type)) return mount
    const starts = [...options.matchAll(/\bpass(?:word|wd)?\d*=/gi)].map((key) => key.index + key[0].length)
    const variable = withComma.find(([, value]) => starts.some((start) => options.startsWith(value, start)))
    if (variable === undefined && !hasUnescapedPasswordComma(options)) return mount
    const volume = mount.Source ?? ''
    const finding = { code: 'plan.passwordComma', item: volume, kind: 'volume', place: null } as const
    if (variable === undefined) {
      // This is only a warning, because the text after the comma may be a mount option that Swarmdeck does
      // not recognize.
      findings.set(volume, {
        ...finding,
        severity: 'warning',
        message: `The password for the volume ${volume} may contain a comma, which would make the mount fail.`,
        hint: 'If the password contains commas, type each comma twice (,,). Otherwise, move the password to the end of the mount options.',
      })
      return mount
    }
    findings.set(volume, {
      ...finding,
      severity: 'error',
      message: `The password for the volume ${volume} contains a comma, so the mount would fail.`,
      hint: `Escape each comma in the variable ${variable[0]} by doubling it (,,).`,
    })
    const escaped = options.replaceAll(variable[1], () => escapePassword(variable[1]))
    return withPath(mount, [...OPTIONS, 'o'], escaped)
  }
  const services = requests.services.map((service) => {
    const mounts = mountsOf(service.spec)
    const checked = mounts.map(checkMount)
    const isSame = checked.every((mount, index) => mount === mounts[index])
    return isSame ? service : { ...service, spec: withPath(service.spec, MOUNTS, checked) }
  })
  return { requests: { ...requests, services }, findings: [...findings.values()] }
}
