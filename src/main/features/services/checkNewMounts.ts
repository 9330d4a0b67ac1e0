import type { MountSetting } from '#shared/services/serviceChange.ts'
import type { NewMount } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'

type Mount = Pick<MountSetting, 'type' | 'target'> & Partial<MountSetting>

/** Sets `noCopy` on the new volume mounts that need it. Throws if a running service could not use a share. */
export async function checkNewMounts<T extends Mount>(
  desired: readonly T[],
  { mounts, ...placement }: { readonly mounts: readonly Mount[] } & Pick<NewMount, 'service' | 'constraints'>,
  { tools, signal }: ActionContext,
): Promise<{ readonly mounts: T[]; readonly warnings: string[] }> {
  const warnings: string[] = []
  const check = async (mount: T): Promise<T> => {
    const { type, source: name = '', target, readOnly = false, noCopy } = mount
    const exists = mounts.some((each) => each.source === name && each.target === target)
    if (type !== 'volume' || name === '' || noCopy !== undefined || exists) return mount
    const result = await tools.checkNewMount({ name, readOnly, ...placement }, signal)
    warnings.push(...result.warnings)
    return result.noCopy ? { ...mount, noCopy: true } : mount
  }
  return { mounts: await Promise.all(desired.map(check)), warnings }
}
