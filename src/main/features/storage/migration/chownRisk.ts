// Warns about an image that may run chown. Only a write shows whether an export squashes root, and a preview
// must not write, so it relies on the share's last test.
import type { Consequence } from '#shared/state/operation.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { isRootUser, type MigrationPlan } from './migrationPlan.ts'

const TIMEOUT_MS = 5_000

/** If a service starts as root and another user owns its volume, its entrypoint has probably run chown. */
export async function describeChownRisks(
  volume: string,
  { newVolume, copies: [copy], services }: Pick<MigrationPlan, 'newVolume' | 'copies' | 'services'>,
  { tools, signal }: ActionContext,
): Promise<Consequence[]> {
  if (copy === undefined || volumeKind(newVolume.driver, newVolume.options) !== 'nfs') return []
  if (tools.shareAllowsRoot(newVolume.options)) return []
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const describe = async (name: string): Promise<Consequence[]> => {
    const holder = copy.holders.find((each) => each.name.startsWith(`${name}.`))
    if (holder === undefined) return []
    const host = await tools.nodeHost(copy.node.id, deadline)
    // Unlike the spec, the container also has the image's user.
    const container = await inspectContainer(await host.engine(deadline), holder.id, deadline)
    const mount = listOf(getPath(container, 'Mounts')).find((each) => getPath(each, 'Name') === volume)
    const path = textOf(getPath(mount, 'Source'))
    if (path === '' || !isRootUser(textOf(getPath(container, 'Config', 'User')))) return []
    const owner = (await inspectHostPaths(host, [path], deadline)).get(path)?.attributes?.owner
    if (owner !== undefined && isRootUser(owner)) return []
    return [
      consequence(
        owner === undefined ? 'idle' : 'warn',
        `${name} may run chown when it starts, which fails if the export squashes root.`,
        `Unless the export has no_root_squash, set the service’s user to ${owner ?? 'the owner of its files'} first.`,
      ),
    ]
  }
  return (await Promise.all(services.map(({ name }) => describe(name).catch(() => [])))).flat()
}
