// The options and operands of each command.
import type { StackVerb } from '../arguments.ts'

interface Flag {
  readonly name: string
  readonly short?: string | undefined
  /** The value's placeholder in the help text, such as `FILE`. Omitted for boolean flags. */
  readonly value?: string
  readonly help: string
}

const clusterFlags: readonly Flag[] = [
  { name: 'host', short: 'H', value: 'ADDRESS', help: 'a manager, such as ssh://root@HOST' },
  { name: 'host-key', value: 'SHA256:…', help: 'fingerprint of the SSH host key' },
  { name: 'context', value: 'NAME', help: 'a Docker context' },
  { name: 'cluster', value: 'NAME', help: 'a cluster saved in Swarmdeck' },
  { name: 'data', value: 'DIR', help: 'data folder of the saved cluster' },
  { name: 'key-file', value: 'FILE', help: 'key file used by swarmdeck serve' },
  { name: 'timeout', value: 'DURATION', help: 'how long to wait (default 5m)' },
  { name: 'help', short: 'h', help: 'show this help' },
]
const commonFlags: readonly Flag[] = [
  { name: 'json', help: 'write one JSON object to standard output' },
  ...clusterFlags,
]
const registryAuthFlag: Flag = { name: 'with-registry-auth', help: 'send registry credentials to the swarm' }
const envFileFlag: Flag = { name: 'env-file', value: 'FILE', help: 'file with variables; repeatable' }
const planFlags: readonly Flag[] = [
  { name: 'prune', help: 'remove services that are not in the files' },
  { name: 'resolve-image', value: 'WHEN', help: 'always (default), changed or never' },
  registryAuthFlag,
]
const fileFlags: readonly Flag[] = [
  {
    name: 'compose-file',
    short: 'c',
    value: 'FILE',
    help: 'stack file, or - for standard input; repeatable',
  },
  envFileFlag,
  { name: 'no-pin', help: 'do not pin new services to the node with their data' },
  ...planFlags,
]
const projectFlags: readonly Flag[] = [
  { name: 'file', short: 'f', value: 'FILE', help: 'Compose file, or none for the default; repeatable' },
  { name: 'project-name', short: 'p', value: 'NAME', help: 'name of the stack' },
  envFileFlag,
]
const noProfileFlag: Flag = {
  name: 'profile',
  value: 'NAME',
  help: 'no effect: the deployed services are used',
}
const conflictFlags: readonly Flag[] = [
  { name: 'keep-file', value: 'PATH', help: 'keep the app’s version of a changed file; repeatable' },
  { name: 'replace-file', value: 'PATH', help: 'replace it with the project’s version; repeatable' },
]
const upFlags: readonly Flag[] = [
  ...projectFlags,
  { name: 'profile', value: 'NAME', help: 'profile to enable, or none; repeatable' },
  { name: 'keep-env', help: 'use the deployed variables instead of local env files' },
  { name: 'env', short: 'e', value: 'NAME=VALUE', help: 'with --keep-env, set a variable; repeatable' },
  { name: 'dry-run', help: 'show the plan, and build and change nothing' },
  { name: 'choose', value: 'ID=OPTION', help: 'make a choice, which later deploys keep; repeatable' },
  ...conflictFlags,
  {
    name: 'domain',
    value: 'SERVICE=NAME',
    help: 'give a service a domain[/path] with HTTPS, or none; repeatable',
  },
  { name: 'before', value: 'SERVICE=CMD', help: 'run a command before each release, or none; repeatable' },
  { name: 'email', value: 'ADDRESS', help: 'email for Let’s Encrypt, if the swarm has no Traefik' },
  { name: 'registry', value: 'PREFIX', help: 'push built images to a registry, or none' },
  { name: 'build-on', value: 'NODE', help: 'node that builds the images, or auto' },
  { name: 'build', help: 'no effect: changed images are always built' },
  { name: 'rebuild', help: 'build all images again, with fresh base images' },
  { name: 'pull', value: 'WHEN', help: 'always also updates databases and brokers; missing or never' },
  { name: 'progress', value: 'MODE', help: 'auto (default), plain for all output, or quiet' },
  { name: 'adopt', help: 'take over a stack that this project did not deploy' },
  ...planFlags,
]
const deployFlags: readonly Flag[] = [
  { name: 'yes', short: 'y', help: 'skip confirmation, even if data is at risk' },
  { name: 'detach', short: 'd', help: 'exit once Docker has accepted the changes' },
  { name: 'quiet', short: 'q', help: 'print only warnings and errors' },
]
const rollbackFlag: Flag = { name: 'rollback-on-failure', help: 'roll back a failed deploy without asking' }
const commandFlags: readonly Flag[] = [
  { name: 'no-tty', short: 'T', help: 'use pipes instead of a terminal' },
  { name: 'user', short: 'u', value: 'USER', help: 'run the command as this user' },
  { name: 'env', short: 'e', value: 'NAME=VALUE', help: 'set a variable; repeatable' },
  { name: 'workdir', short: 'w', value: 'DIR', help: 'working directory of the command' },
  { name: 'interactive', short: 'i', help: 'pass on standard input (default true)' },
  { name: 'tty', short: 't', help: 'use a terminal if there is one (default true)' },
]
const indexFlag: Flag = { name: 'index', value: 'NUMBER', help: 'replica, if the service has several' }
export const flagsByVerb: Record<StackVerb, readonly Flag[]> = {
  up: [...upFlags, rollbackFlag, ...deployFlags, ...commonFlags],
  ps: [
    { name: 'all', short: 'a', help: 'no effect: stopped services are always listed' },
    noProfileFlag,
    { name: 'services', help: 'print only the services’ names' },
    ...projectFlags,
    ...commonFlags,
  ],
  logs: [
    { name: 'follow', short: 'f', help: 'follow new lines, also across deploys' },
    { name: 'tail', short: 'n', value: 'LINES', help: 'last lines of each task (default all)' },
    { name: 'since', value: 'TIME', help: 'a time, such as 42m or 2026-01-31T10:00:00Z' },
    { name: 'timestamps', short: 't', help: 'show timestamps' },
    { name: 'no-log-prefix', help: 'leave out the task’s name' },
    { name: 'no-color', help: 'no effect: the output has no color' },
    indexFlag,
    noProfileFlag,
    ...projectFlags.map(({ short, ...flag }) => (short === 'f' ? flag : { ...flag, short })),
    ...clusterFlags,
  ],
  exec: [...commandFlags, indexFlag, noProfileFlag, ...projectFlags, ...clusterFlags],
  run: [
    ...commandFlags,
    { name: 'entrypoint', value: 'COMMAND', help: 'replace the image’s entrypoint' },
    { name: 'rm', help: 'no effect: the task is always removed' },
    { name: 'no-deps', help: 'no effect: no other service is started' },
    noProfileFlag,
    ...projectFlags,
    ...clusterFlags,
  ],
  down: [
    { name: 'volumes', short: 'v', help: 'also delete the stack’s volumes, except for mounted folders' },
    { name: 'remove-orphans', help: 'no effect: the whole stack is removed' },
    noProfileFlag,
    { name: 'dry-run', help: 'show what would be removed' },
    { name: 'yes', short: 'y', help: 'skip confirmation, even if data is lost' },
    ...projectFlags,
    ...commonFlags,
  ],
  plan: [...fileFlags, { name: 'exit-code', help: 'exit with code 2 if there are changes' }, ...commonFlags],
  deploy: [...fileFlags, rollbackFlag, ...deployFlags, ...commonFlags],
  history: [...projectFlags, ...commonFlags],
  rollback: [registryAuthFlag, ...conflictFlags, ...deployFlags, ...projectFlags, ...commonFlags],
  status: commonFlags,
}
const operandsByVerb: Record<StackVerb, string> = {
  up: '',
  ps: '[SERVICE…]',
  logs: '[SERVICE…]',
  exec: 'SERVICE COMMAND…',
  run: 'SERVICE [COMMAND…]',
  down: '',
  plan: '-c FILE STACK',
  deploy: '-c FILE STACK',
  history: '[STACK]',
  rollback: '[STACK] [REVISION]',
  status: '[STACK]',
}

export const formatUsage = (verb: StackVerb): string =>
  [
    `Usage: swarmdeck ${verb} [options] ${operandsByVerb[verb]}`.trimEnd(),
    ...flagsByVerb[verb].map(
      ({ name, short, value = '', help }) =>
        `  ${short ? `-${short},` : '   '} --${name} ${value}`.padEnd(30) + help,
    ),
  ].join('\n')

const unsupportedByVerb: Partial<Record<StackVerb, string>> = {
  ps: '--dry-run --filter --format --no-trunc --orphans -q --quiet --status',
  logs: '--dry-run --until',
  exec: '-d --detach --dry-run --privileged',
  run: '--build --cap-add --cap-drop -d --detach --dry-run --env-from-file -l --label --name --publish --pull -q --quiet --quiet-build --quiet-pull --remove-orphans -P --service-ports --use-aliases -v --volume',
  down: '--rmi -t',
}

/** Whether Compose's command has the option, and Swarmdeck's does not. */
export const isComposeOnly = (verb: StackVerb, option: string): boolean =>
  unsupportedByVerb[verb]?.split(' ').includes(option) ?? false
