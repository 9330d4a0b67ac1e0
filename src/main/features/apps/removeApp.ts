// Removes an app's services, images and stored history. The app's volumes are removed only if the action
// lists them. The volumes of preview environments are always removed.
import type { ActionOf } from '#shared/actions/index.ts'
import { readPreviewMark, previewsOf } from '#shared/apps/appPreviews.ts'
import { readCanaryRecord, readAppRecord } from '#shared/apps/appStateLabels.ts'
import { databasesOf } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { watchRemoval } from '#core/actions/watchRemoval.ts'
import { runSteps, watch, type Step } from '#core/actions/steps.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { removeVolumesStep } from '../stacks/index.ts'
import { removeService } from '#core/docker/api/services.ts'
import { pruneVersions, imageRepositoriesOf } from './images/pruneVersions.ts'
import { createDismissStep, findPreviewVolumes } from './previewEnvironments/previewEnvironmentCleanup.ts'
import type { AppTools } from './appTools.ts'

type RemoveApp = ActionOf<'app.remove'>

/** Returns the app's main service, then its canary if it has one. Throws AppError `engine.notFound`. */
function servicesOf(
  app: string,
  { services }: Pick<ClusterState, 'services'>,
): readonly [Service, ...Service[]] {
  const all = [...services.values()]
  const mainService = all.find(({ name, labels }) => name === app && readAppRecord(labels) !== null)
  if (mainService === undefined) throw new AppError('engine.notFound', `There is no app named ${app}.`)
  return [mainService, ...all.filter(({ labels }) => readCanaryRecord(labels)?.app === app)]
}

function getVolumesToRemove(
  { volumes }: RemoveApp,
  mainService: Service,
  state: ClusterState,
): RemoveApp['volumes'] {
  const previewVolumes = [mainService, ...previewsOf(mainService.name, state.services.values())].flatMap(
    (each) => findPreviewVolumes(each, state),
  )
  return [
    ...new Map([...volumes, ...previewVolumes].map((each) => [`${each.node} ${each.name}`, each])).values(),
  ]
}

/** Throws AppError `engine.notFound`. */
export async function previewRemoval(
  action: RemoveApp,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { app } = action
  const state = await tools.clusterState(signal)
  const services = servicesOf(app, state)
  const volumes = getVolumesToRemove(action, services[0], state)
  const previews = previewsOf(app, state.services.values()).map(({ name }) => name)
  const isPreview = readPreviewMark(services[0].labels) !== null
  const usedVolumes = services.flatMap(({ data }) => data.localVolumes)
  const keptVolumes = usedVolumes.filter((name) => !volumes.some((each) => each.name === name))
  const record = readAppRecord(services[0].labels)
  const databases = databasesOf(app, state.services.values())
  const tasks = services.reduce((sum, { running }) => sum + running, 0)
  return {
    title: `Remove ${app}?`,
    intro: [
      isPreview
        ? 'The preview will be permanently removed. Its branch will be kept.'
        : 'The app, its settings and its versions will be permanently removed.',
      ...databases.map(
        ({ service: { name } }) => `The database ${name} will keep running and keep its data.`,
      ),
    ].join(' '),
    consequences: [
      consequence('hold', `${pluralize(tasks, 'task')} will be stopped.`),
      consequence('hold', 'The images of all versions will be removed from the nodes.'),
      ...(previews.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${previews.length === 1 ? 'The preview' : 'The previews'} ${formatList(previews)} will also be removed.`,
            ),
          ]),
      ...(createDismissStep(services[0], state) === null
        ? []
        : [consequence('idle', 'The next commit on the branch will recreate the preview.')]),
      ...volumes.map(({ name, node }) =>
        consequence(
          'bad',
          `${name} on ${state.nodes.get(node)?.hostname ?? node} will be deleted with all its data.`,
        ),
      ),
      ...(keptVolumes.length === 0
        ? []
        : [consequence('ok', `${formatList(keptVolumes)} will be kept, including all data.`)]),
      ...databases.map(({ service: { name } }) =>
        consequence(
          'idle',
          `You can attach ${name} to another app.`,
          'To remove it, open its service and go to the “Database” tab.',
        ),
      ),
      consequence(
        'ok',
        `The app’s repository, secrets and networks will be kept${record?.registry ? `, along with its images in ${record.registry}` : ''}.`,
      ),
    ],
    confirm: isPreview ? 'Remove preview' : `Remove ${app}`,
    destructive: true,
    typedName: isPreview && action.volumes.length === 0 ? null : app,
    note: 'Cannot be undone.',
  }
}

/** Removes the services of one app, then its images. Throws AppError `engine.notFound`. */
function removalSteps(app: string, state: ClusterState, tools: AppTools): Step[] {
  const services = servicesOf(app, state)
  const versions = readAppRecord(services[0].labels)?.versions ?? []
  const removal = ({ id, name }: Service): Step => ({
    title: `Remove the service ${name}`,
    async *run(stepTools, stopSignal) {
      await removeService(await stepTools.engine(stopSignal), id, stopSignal, { about: `service ${name}` })
      const outcome = yield* watch(stepTools, stopSignal, watchRemoval(id, name))
      return outcome === null ? { state: 'stopped' } : { state: 'done', detail: outcome.detail }
    },
  })
  const removeImages: Step = {
    title: `Remove the images of ${app} from the nodes`,
    async *run(stepTools, stopSignal) {
      yield { detail: '' }
      const names = imageRepositoriesOf(
        app,
        versions.map(({ image }) => image),
      )
      const kept = { images: new Set<string>(), names, labels: new Set<string>() }
      const failedHosts = await pruneVersions(
        await stepTools.engine(stopSignal),
        tools,
        { app, retained: kept },
        stopSignal,
      )
      tools.appStore.forget(tools.connection.id, app)
      await tools.buildSecrets.save(app, {})
      return {
        state: 'done',
        detail: failedHosts.length === 0 ? 'Removed' : `Could not clean up ${formatList(failedHosts)}`,
      }
    },
  }
  return [...services.toReversed().map(removal), removeImages]
}

/** Throws AppError `engine.notFound`. */
export async function removeApp(
  action: RemoveApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { app, because } = action
  const state = await tools.clusterState(signal)
  const [mainService] = servicesOf(app, state)
  const volumes = getVolumesToRemove(action, mainService, state).map(({ node, name }) => ({
    node,
    name,
    hostname: state.nodes.get(node)?.hostname ?? node,
  }))
  const dismissal = because === undefined ? createDismissStep(mainService, state) : null
  const steps = [
    ...(dismissal === null ? [] : [dismissal]),
    ...[...previewsOf(app, state.services.values()), mainService].flatMap(({ name }) =>
      removalSteps(name, state, tools),
    ),
    ...(volumes.length === 0 ? [] : [removeVolumesStep(volumes, tools, { removed: [], inUse: [] })]),
  ]
  return {
    target: { kind: 'service', id: mainService.id, name: app },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        runSteps(
          steps,
          {
            done: () => (because === undefined ? `${app} was removed` : `Removed, because ${because}`),
            describeState: () => `${app} was only partly removed`,
          },
          stepTools,
          stopSignal,
        ),
    },
    warnings: [],
    undo: null,
    action,
  }
}
