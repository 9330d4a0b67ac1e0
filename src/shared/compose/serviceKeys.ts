// The schema for a service.
import { deployKeys } from './deployKeys.ts'
import {
  type ComposeKey,
  either,
  flag,
  key,
  list,
  listOrMap,
  map,
  text,
  textOrNull,
  textOrNumber,
  textOrTexts,
  texts,
  suggested,
  integer,
  integerOrText,
} from './schemaShapes.ts'
import {
  command,
  credentialSpec,
  healthcheck,
  logging,
  mounts,
  serviceNetworks,
  objectReferences,
  ports,
  ulimits,
} from './nestedServiceKeys.ts'

const build = either(
  text,
  map(
    [
      key('context', text, 'The folder or Git URL to build from.'),
      key('dockerfile', text, 'The path to the Dockerfile, relative to the context.'),
      key('args', listOrMap, 'Build arguments.'),
      key('labels', listOrMap, 'Labels of the image.', { since: 3 }),
      key('cache_from', texts, 'Images to use as a layer cache.', { since: 2 }),
      key('network', text, 'The network to use during the build.', { since: 4 }),
      key('target', text, 'The Dockerfile stage to build.', { since: 4 }),
      key('shm_size', integerOrText, 'The size of /dev/shm during the build.', { since: 5 }),
      key('extra_hosts', listOrMap, 'Additional hostname mappings during the build.', { since: 9 }),
    ],
    { allowsUnknownSince: 11 },
  ),
)

const ignored = (reason: string, since?: number) => ({
  ignored: reason,
  ...(since === undefined ? {} : { since }),
})
const namespaceReason = 'Swarm does not support namespace or cgroup settings for services.'

export const serviceKeys: readonly ComposeKey[] = [
  key('image', text, 'The image that tasks run, with its tag or digest.'),
  key('command', command, 'Overrides the image’s default command.'),
  key('entrypoint', command, 'Overrides the image’s entrypoint.'),
  key(
    'deploy',
    { kind: 'either', of: [map(deployKeys), { kind: 'scalar', types: ['nothing'] }] },
    'How Swarm runs the service: replicas, updates, resources, placement.',
  ),
  key('environment', listOrMap, 'Environment variables for the container.'),
  key(
    'env_file',
    textOrTexts,
    'Files with environment variables. Values under “environment” take precedence.',
  ),
  key('ports', ports, 'Ports to publish on the nodes.'),
  key('volumes', mounts, 'Volumes and folders that are mounted into the container.'),
  key(
    'networks',
    serviceNetworks,
    'Networks that the service joins. Defaults to the stack’s default network.',
  ),
  key('secrets', objectReferences('secret', '/run/secrets'), 'Secrets to mount as files in the container.', {
    since: 1,
  }),
  key(
    'configs',
    objectReferences('config', 'the root folder'),
    'Configs to mount as files in the container.',
    {
      since: 3,
    },
  ),
  key('healthcheck', healthcheck, 'How Docker checks whether a container is healthy.'),
  key('labels', listOrMap, 'Container labels. For service labels, use deploy.labels.'),
  key('logging', logging, 'Where the container’s output goes.'),
  key('hostname', text, 'The container’s hostname. Supports placeholders such as {{.Node.Hostname}}.'),
  key('extra_hosts', listOrMap, 'Additional hostname mappings, as name:address.'),
  key('dns', textOrTexts, 'The DNS servers that the container uses.'),
  key('dns_search', textOrTexts, 'DNS search domains.'),
  key('user', text, 'The user that the process runs as.'),
  key('working_dir', text, 'The folder that the process starts in.'),
  key('init', flag, 'Whether to run an init process that reaps child processes and forwards signals.', {
    since: 7,
  }),
  key('read_only', flag, 'Whether the container’s root file system is read-only.'),
  key('stdin_open', flag, 'Whether standard input stays open.'),
  key('tty', flag, 'Whether to allocate a terminal (TTY) for the process.'),
  key('stop_signal', text, 'The signal that stops the process, such as SIGINT.'),
  key(
    'stop_grace_period',
    { kind: 'scalar', types: ['text'], format: 'duration' },
    'Time to wait for the process to exit before killing it.',
  ),
  key('sysctls', listOrMap, 'Namespaced kernel parameters to set in the container.'),
  key('ulimits', ulimits, 'Process limits, such as the number of open files.'),
  key('cap_add', texts, 'Linux capabilities to add to the defaults.'),
  key('cap_drop', texts, 'Linux capabilities to remove.'),
  key('credential_spec', credentialSpec, 'Credentials of a managed service account, for Windows.', {
    since: 3,
  }),
  key('isolation', suggested('default', 'process', 'hyperv'), 'How Windows isolates the container.', {
    since: 5,
  }),
  key(
    'oom_score_adj',
    integer,
    'How likely the kernel is to kill the process when memory runs out, from -1000 to 1000.',
    { since: 13 },
  ),
  key(
    'domainname',
    text,
    'The container’s domain name.',
    ignored('Swarm does not support this setting for services.'),
  ),
  key(
    'tmpfs',
    textOrTexts,
    'In-memory file systems to mount.',
    ignored('Swarm ignores this key. Use a volume of type tmpfs instead.'),
  ),
  key(
    'build',
    build,
    'How the image is built.',
    ignored('Swarm does not build images. The image must be in a registry that the nodes can reach.'),
  ),
  key('cgroup_parent', text, 'The parent control group.', ignored(namespaceReason)),
  key('cgroupns_mode', text, 'The control group namespace.', ignored(namespaceReason, 9)),
  key(
    'container_name',
    text,
    'A fixed name for the container.',
    ignored('Swarm names containers automatically, because a service can have several replicas.'),
  ),
  key(
    'depends_on',
    texts,
    'Services to start first.',
    ignored(
      'Swarm starts services in any order. Make the process wait for its dependencies, or let it fail and restart.',
    ),
  ),
  key(
    'devices',
    texts,
    'The host devices that the container can use.',
    ignored('Swarm cannot pass devices to tasks.'),
  ),
  key(
    'expose',
    list(textOrNumber, true),
    'Ports to expose to linked services without publishing them.',
    ignored('Services on the same network can already reach each other on every port.'),
  ),
  key(
    'external_links',
    texts,
    'Containers outside the stack that the service links to.',
    ignored('Services find each other by name on a shared network.'),
  ),
  key('ipc', text, 'The IPC namespace.', ignored(namespaceReason)),
  key(
    'links',
    texts,
    'Links to other services.',
    ignored('Services find each other by name on a shared network.'),
  ),
  key(
    'mac_address',
    text,
    'A fixed hardware address.',
    ignored('Swarm assigns task addresses automatically.'),
  ),
  key(
    'network_mode',
    text,
    'Uses the network of the host or of another container.',
    ignored('Swarm ignores this key. Attach the service to the external network “host” instead.'),
  ),
  key('pid', textOrNull, 'The PID namespace that the container uses.', ignored(namespaceReason)),
  key(
    'privileged',
    flag,
    'Gives the container full access to the node.',
    ignored('Swarm cannot run privileged containers. Add the required capabilities with cap_add.'),
  ),
  key(
    'restart',
    suggested('no', 'always', 'on-failure', 'unless-stopped'),
    'When to restart a container.',
    ignored('Use deploy.restart_policy instead. If both keys are set, this key is ignored.'),
  ),
  key('security_opt', texts, 'Security profiles.', ignored('docker stack deploy ignores this key.')),
  key(
    'shm_size',
    text,
    'The size of /dev/shm.',
    ignored('Mount a volume of type tmpfs at /dev/shm instead.'),
  ),
  key('userns_mode', text, 'The user namespace.', ignored(namespaceReason)),
]
