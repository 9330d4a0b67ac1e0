// The schema for top-level networks, volumes, secrets and configs.
import {
  type ComposeKey,
  either,
  flag,
  recordOf,
  key,
  list,
  listOrMap,
  map,
  text,
  textOrNumber,
  suggested,
} from './schemaShapes.ts'

const externalDoc = 'Whether the resource already exists and is managed outside this stack.'
const external = (allowsUnknownKeys: boolean) =>
  either(
    flag,
    map(
      [
        key(
          'name',
          text,
          'The name of the existing resource. Deprecated: set “name” next to “external: true” instead.',
        ),
      ],
      allowsUnknownKeys ? { allowsUnknownSince: 0 } : {},
    ),
  )
const driverOpts = recordOf(textOrNumber)
const nameKey = (noun: string, since: number) =>
  key('name', text, `The ${noun}’s exact name in the swarm. The stack prefix is not added.`, { since })

export const networkKeys: readonly ComposeKey[] = [
  nameKey('network', 5),
  key(
    'driver',
    suggested('overlay', 'bridge', 'macvlan', 'ipvlan', 'host', 'none'),
    'The network driver. An overlay network connects containers across all nodes.',
  ),
  key('driver_opts', driverOpts, 'Driver options, such as “encrypted”.'),
  key('attachable', flag, 'Whether standalone containers can join the network.', { since: 2 }),
  key('internal', flag, 'Whether the network is isolated from external networks.'),
  key('external', external(false), externalDoc),
  key(
    'ipam',
    map([
      key('driver', text, 'The IP address management driver.'),
      key(
        'config',
        list(map([key('subnet', text, 'A range of addresses, such as 10.20.0.0/16.')])),
        'The network’s address ranges.',
      ),
    ]),
    'How IP addresses are assigned.',
  ),
  key('labels', listOrMap, 'Labels of the network.'),
]

const segments = list(
  map([key('segments', listOrMap, 'Labels that identify a location, such as a zone.')], {
    allowsUnknownSince: 0,
  }),
)

const clusterSpec = map(
  [
    key('group', text, 'A group of interchangeable volumes.'),
    key(
      'access_mode',
      map(
        [
          key(
            'scope',
            suggested('single', 'multi'),
            'Whether one node or several nodes can use the volume at a time.',
          ),
          key(
            'sharing',
            suggested('none', 'readonly', 'onewriter', 'all'),
            'How tasks can share the volume.',
          ),
          key('block_volume', map([], { allowsUnknownSince: 0 }), 'Uses the volume as a block device.'),
          key(
            'mount_volume',
            map(
              [
                key('fs_type', text, 'The file system type.'),
                key('mount_flags', list(text), 'Additional mount options.'),
              ],
              { allowsUnknownSince: 0 },
            ),
            'Mounts the volume as a file system.',
          ),
        ],
        { allowsUnknownSince: 0 },
      ),
      'How nodes and tasks can access the volume.',
    ),
    key(
      'accessibility_requirements',
      map(
        [
          key('requisite', segments, 'Locations, such as zones, that must have access to the volume.'),
          key('preferred', segments, 'Preferred locations for the volume, such as zones.'),
        ],
        { allowsUnknownSince: 0 },
      ),
      'Where the volume must be accessible, such as in specific zones.',
    ),
    key(
      'capacity_range',
      map(
        [
          key('required_bytes', text, 'The minimum volume size.'),
          key('limit_bytes', text, 'The maximum volume size.'),
        ],
        {
          allowsUnknownSince: 0,
        },
      ),
      'The size of the volume.',
    ),
    key('availability', suggested('active', 'pause', 'drain'), 'Whether tasks can use the volume.'),
  ],
  { allowsUnknownSince: 0 },
)

export const volumeKeys: readonly ComposeKey[] = [
  nameKey('volume', 4),
  key('driver', suggested('local'), 'The volume driver. Defaults to local.'),
  key('driver_opts', driverOpts, 'Driver options, such as “type”, “o” and “device” for NFS.'),
  key('external', external(false), externalDoc),
  key('labels', listOrMap, 'Labels of the volume.'),
  key('x-cluster-spec', clusterSpec, 'Settings for a cluster volume (CSI).', { since: 10 }),
]

export const secretKeys: readonly ComposeKey[] = [
  nameKey('secret', 5),
  key(
    'file',
    text,
    'The file that contains the secret. It is read from the computer that deploys the stack.',
  ),
  key('external', external(true), externalDoc),
  key('labels', listOrMap, 'Labels of the secret.'),
  key('driver', text, 'The plugin that provides the secret.', { since: 8 }),
  key('driver_opts', driverOpts, 'Options for the secret plugin.', { since: 8 }),
  key(
    'template_driver',
    suggested('golang'),
    'Expands {{ … }} template expressions in the content for each task.',
    { since: 8 },
  ),
]

export const configKeys: readonly ComposeKey[] = [
  nameKey('config', 5),
  key('file', text, 'The file that contains the config, on the computer that deploys the stack.'),
  key('external', external(true), externalDoc),
  key('labels', listOrMap, 'Labels of the config.'),
  key(
    'template_driver',
    suggested('golang'),
    'Expands {{ … }} template expressions in the content for each task.',
    { since: 8 },
  ),
]
