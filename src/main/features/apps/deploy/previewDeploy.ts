import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { findRegistryStore, swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readService } from '#core/state/read/rawService.ts'
import { prepareBuildContext } from '../build/inspectSource.ts'
import { describeUpdateOrder, type DeployApp } from '../appSpec.ts'
import { noAddress } from '#shared/apps/appAddress.ts'
import { routeLabels } from '#core/proxy/traefikLabels.ts'
import { describeJoinedNetworks } from '../appNetworks.ts'
import { skipMountChecks, createSingleNodeWarning } from '../appVolumes.ts'
import { resolveBuildSecrets } from '../build/buildSecrets.ts'
import { planDeploy, type DeployPlan } from './planDeploy.ts'
import { findPushBlocker } from '../registry/builtInRegistry.ts'
import { describeSkippedCommit, findCommitToSkip } from '../autoDeploy/skippedCommit.ts'
import type { AppTools } from '../appTools.ts'

/** Describes what a deploy will do. Throws any `deployApp` error that can be detected before the build. */
export async function previewDeploy(
  engine: Engine,
  input: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { app, port } = input
  const plan = await planDeploy(engine, input, skipMountChecks(tools), signal)
  const { files, bytes } = await prepareBuildContext(tools.context(input.context), plan.action.dockerfile)
  const { action, existing, builder, otherNodes, registry, resources, target, buildArgs, data } = plan
  const store =
    registry === '' ? findRegistryStore((await tools.clusterState(signal)).services.values()) : undefined
  const pushBlocker = store === undefined ? null : findPushBlocker(store, builder.node)
  const argNames = Object.keys(buildArgs)
  const unreachableNodeIds = tools.unreachableNodes()
  const unreachableHosts = otherNodes
    .filter(({ id }) => unreachableNodeIds.has(id))
    .map(({ hostname }) => hostname)
  const nodesWithImage = otherNodes.length + 1 - unreachableHosts.length
  const exists = existing !== undefined
  const record = readAppRecord(existing?.labels ?? {})
  const command = action.before ?? record?.before ?? ''
  const stored = plan.storedSecrets
  const { missing } = resolveBuildSecrets({
    dockerfile: action.dockerfile,
    entered: action.buildSecrets,
    stored,
  })
  const pinnedTo = resources.volumes?.pinnedTo ?? record?.pinnedTo ?? ''
  const domains = action.address?.domains ?? (action.domain ? [action.domain] : [])
  const hasAddress = (action.address ?? action.domain) !== undefined
  return {
    title: exists ? `Deploy a new version of ${app}?` : `Create ${app}?`,
    intro: `Commit ${action.commit.slice(0, 12)} of ${action.source.url}.`,
    consequences: [
      ...(action.saveDockerfile
        ? [
            consequence(
              'busy',
              `The Dockerfile will be committed to ${action.source.ref || 'the default branch'}.`,
              'The image will be built from the new commit. The Dockerfile will stay in the repository even if the app is removed.',
            ),
          ]
        : []),
      ...(resources.needsProxySetup === true && action.proxy !== undefined
        ? [
            consequence(
              'busy',
              `Traefik will start on ${action.proxy.node} and use ports 80 and 443.`,
              'Traefik will have access to the Docker socket, so anyone who compromises Traefik controls the swarm.',
            ),
          ]
        : []),
      consequence(
        'busy',
        `${builder.node.hostname} will build the image from ${pluralize(files, 'file')} (${formatPreciseBytes(bytes)}).`,
        [builder.reason, target === '' ? '' : `The build target is the Dockerfile stage ${target}.`]
          .filter(Boolean)
          .join(' '),
      ),
      ...(argNames.length === 0
        ? []
        : [
            consequence(
              'ok',
              `${formatList(argNames)} will be passed to the build.`,
              'If you change a value later, rebuild the app to apply it.',
            ),
          ]),
      ...(missing.length === 0
        ? []
        : [
            consequence(
              'warn',
              `The Dockerfile reads ${pluralize(missing.length, 'secret')} that ${missing.length === 1 ? 'is' : 'are'} not set: ${formatList(missing)}.`,
              'Enter the missing values as build secrets. Otherwise, the secret files will be empty during the build.',
            ),
          ]),
      registry === ''
        ? consequence(
            'ok',
            `${pluralize(nodesWithImage, 'node')} ${nodesWithImage === 1 ? 'will have' : 'will receive'} the image${nodesWithImage === 1 ? '' : ' over SSH'}.`,
            'Nodes copy it directly from the build node if they can. Nodes that join later will get the image within minutes if Swarmdeck is running.',
          )
        : registry === swarmRegistry
          ? consequence(
              'ok',
              'The image will be pushed to the swarm’s registry.',
              'New nodes can pull the image from this registry.',
            )
          : consequence(
              'ok',
              `The image will be pushed to ${registry}.`,
              (await tools.logins(plan.image)) === null
                ? 'No credentials are saved for this registry, so the push will be anonymous.'
                : 'The saved credentials will be used. Nodes that join later can also pull the image.',
            ),
      ...(pushBlocker === null
        ? []
        : [consequence('warn', pushBlocker, 'This version will not be pushed to the registry.')]),
      ...(registry === '' && unreachableHosts.length > 0
        ? [
            consequence(
              'warn',
              `No tasks will start on ${formatList(unreachableHosts)}.`,
              'Swarmdeck cannot copy the image to nodes that it is not connected to. Connect to those nodes first, or use a registry.',
            ),
          ]
        : []),
      ...(command === ''
        ? []
        : [
            consequence(
              'busy',
              `“${command}” will run once before the new version starts.`,
              'If the command fails, the previous version will keep running.',
            ),
          ]),
      existing !== undefined
        ? consequence(
            'busy',
            describeUpdateOrder((await readService(engine, existing.id, signal)).Spec),
            'If the new tasks fail, Docker will roll back.',
          )
        : consequence(
            'busy',
            `${app} will start with ${pluralize(action.replicas ?? 1, 'task')}.`,
            `${action.memoryLimit ? `${formatPreciseBytes(action.memoryLimit)} memory limit per task. ` : ''}Requests will go to port ${port}.`,
          ),
      ...(data === null || (action.volumes?.length && (action.replicas ?? 1) < 2)
        ? []
        : [
            action.volumes?.length
              ? consequence(
                  'warn',
                  `${app} stores data in ${data.because}, which cannot be shared between replicas.`,
                  'Run one replica, or use a database service.',
                )
              : consequence(
                  'warn',
                  `${app} stores data in ${data.because} but has no volume.`,
                  'The data will be lost whenever a task is replaced. Add a volume for the data folder.',
                ),
          ]),
      ...describeJoinedNetworks(
        app,
        resources.networks?.desired.filter(({ id }) => !existing?.networks.includes(id)) ?? [],
      ),
      ...(pinnedTo === '' ? [] : [createSingleNodeWarning(app, pinnedTo)]),
      domains.length > 0
        ? consequence(
            'ok',
            `Traefik will route ${formatList(domains)} to the app.`,
            resources.proxy?.certificates
              ? 'The app will get a certificate once the domain points to this swarm.'
              : '',
          )
        : consequence(
            'idle',
            exists && !hasAddress
              ? 'The app’s address will not change.'
              : `The app will be reachable on every node at ${action.publishedPort === undefined ? 'a published port' : `port ${action.publishedPort}`}.`,
          ),
      ...(exists
        ? describeSkippedCommit(
            action.autoDeploy ?? record?.autoDeploy ?? false,
            findCommitToSkip(tools, app, action.commit),
          )
        : []),
      ...(!exists && action.autoDeploy === true
        ? [
            consequence(
              'ok',
              `New commits${action.source.ref === '' ? '' : ` on ${action.source.ref}`} will be deployed automatically.`,
              'Swarmdeck will check for new commits every minute. The old version will keep running until the new one has started.',
            ),
          ]
        : []),
    ],
    confirm: exists ? `Deploy ${app}` : `Create ${app}`,
    ...(exists ? {} : { commands: toEquivalentCommands(plan) }),
    note: exists ? 'To undo, switch back to the previous version.' : 'To undo, remove the app.',
  }
}

/**
 * Returns the CLI commands that are equivalent to the deploy. Variable values are left out, so that secrets
 * do not appear on the command line. Docker reads the values from the shell environment instead.
 */
function toEquivalentCommands({
  action,
  image,
  registry,
  resources,
  target,
  buildArgs,
}: DeployPlan): string[] {
  const { app, source, replicas = 1, memoryLimit = 0, env = {}, secrets = [], volumes = [], port } = action
  const published = action.publishedPort === undefined ? '' : `${action.publishedPort}:`
  const networks = [
    resources.proxy?.network ?? '',
    ...(resources.networks?.desired ?? []).map(({ name }) => name),
  ]
  const { domains = [] } = action.address ?? {}
  const address = { ...noAddress, ...action.address, domains }
  const labels =
    resources.proxy === null ? {} : routeLabels(app, { address, login: '', port }, resources.proxy)
  const repeatOption = (option: string, values: readonly string[]): string[] =>
    values.flatMap((value) => [option, value])
  return [
    shellLine(['git', 'clone', ...(source.ref === '' ? [] : ['--branch', source.ref]), source.url, app]),
    shellLine([
      'docker',
      'build',
      '-t',
      image,
      ...(target === '' ? [] : ['--target', target]),
      ...repeatOption('--build-arg', Object.keys(buildArgs)),
      source.path === '' ? app : `${app}/${source.path}`,
    ]),
    ...(registry === '' ? [] : [shellLine(['docker', 'push', image])]),
    shellLine([
      'docker',
      'service',
      'create',
      '--name',
      app,
      '--replicas',
      String(replicas),
      ...(resources.proxy === null || published !== '' ? ['--publish', `${published}${port}`] : []),
      ...repeatOption(
        '--network',
        [...new Set(networks)].filter((name) => name !== ''),
      ),
      ...(memoryLimit === 0 ? [] : ['--limit-memory', String(memoryLimit)]),
      ...repeatOption('--env', [`PORT=${port}`, ...Object.keys(env)]),
      ...repeatOption('--secret', secrets),
      ...repeatOption(
        '--mount',
        volumes.map(({ name, path }) => `type=volume,source=${name},target=${path}`),
      ),
      ...repeatOption(
        '--label',
        Object.entries(labels).map((label) => label.join('=')),
      ),
      image,
    ]),
  ]
}
