// Docker creates a missing volume empty, so a service would run without the files of its mounted folder.
import { formatList } from '#core/actions/previewText.ts'
import { warning, type Check } from '../check.ts'

export const checkUnfilledVolumes: Check = (services) =>
  services.flatMap(({ name, unfilledVolumes = [] }) =>
    unfilledVolumes.map(({ folder, hostnames, cause }) => ({
      ...warning(
        'plan.volumeEmpty',
        name,
        `${name} would start without the files of ${folder}, because ${formatList(hostnames)} ${cause === 'unreachable' ? 'cannot be reached' : 'would need a copy of this version'}.`,
        cause === 'unreachable'
          ? 'Add each node to ~/.ssh/known_hosts, restore its connection, or pin the service to a reachable node.'
          : 'Deploy the project from its folder or repository, at the version that you need.',
      ),
      harm: { kind: 'outage', code: 'stack.blocked' } as const,
    })),
  )
