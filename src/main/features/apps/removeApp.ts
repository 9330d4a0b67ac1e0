// Removes an app's services, images and stored history. Its volumes are removed only if the action lists them.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { markIn, previewsOf } from '../../../shared/apps/appPreviews.ts'
import { nextIn, recordIn } from '../../../shared/apps/appRecord.ts'
import { databasesOf } from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { followRemoval } from '../../core/actions/followRemoval.ts'
import { takeSteps, watch, type Step } from '../../core/actions/steps.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { removingVolumes } from '../stacks/index.ts'
import { clearVersions, namesOf } from './clearVersions.ts'
import { dismissing, ownVolumes } from './previews/removal.ts'
import type { AppTools } from './tools.ts'

type RemoveApp = ActionOf<'app.remove'>

/** Returns the app's main service, then its canary if it has one. Throws `engine.notFound`. */
function servicesOf(
  app: string,
  { services }: Pick<ClusterState, 'services'>,
): readonly [Service, ...Service[]] {
  const all = [...services.values()]
  const own = all.find(({ name, labels }) => name === app && recordIn(labels) !== null)
  if (own === undefined) throw new AppError('engine.notFound', `There is no app ${app}.`)
  return [own, ...all.filter(({ labels }) => nextIn(labels)?.app === app)]
}

/** The volumes listed in the action, plus those created for previews. */
function goingVolumes({ volumes }: RemoveApp, own: Service, state: ClusterState): RemoveApp['volumes'] {
  const made = [own, ...previewsOf(own.name, state.services.values())].flatMap((each) =>
    ownVolumes(each, state),
  )
  return [...new Map([...volumes, ...made].map((each) => [`${each.node} ${each.name}`, each])).values()]
}

/** Throws `engine.notFound`. */
export async function previewRemoval(
  wish: RemoveApp,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { app } = wish
  const state = await tools.picture(signal)
  const services = servicesOf(app, state)
  const volumes = goingVolumes(wish, services[0], state)
  const previews = previewsOf(app, state.services.values()).map(({ name }) => name)
  const isPreview = markIn(services[0].labels) !== null
  const used = services.flatMap(({ data }) => data.localVolumes)
  const staying = used.filter((name) => !volumes.some((each) => each.name === name))
  const record = recordIn(services[0].labels)
  const tasks = services.reduce((sum, { running }) => sum + running, 0)
  return {
    title: `Remove ${app}?`,
    intro: isPreview
      ? 'The preview is permanently removed. Its branch is kept.'
      : 'The app, its settings and its versions are permanently removed.',
    consequences: [
      consequence('bad', `${counted(tasks, 'task')} ${tasks === 1 ? 'stops' : 'stop'}.`),
      consequence('bad', 'The images of its versions are removed from the nodes.'),
      ...(previews.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${previews.length === 1 ? 'Its preview' : 'Its previews'} ${listed(previews)} ${previews.length === 1 ? 'is' : 'are'} also removed.`,
            ),
          ]),
      ...(dismissing(services[0], state) === null
        ? []
        : [consequence('idle', 'The next commit on its branch recreates it.')]),
      ...volumes.map(({ name, node }) =>
        consequence(
          'bad',
          `${name} on ${state.nodes.get(node)?.hostname ?? node} is deleted with all its data.`,
        ),
      ),
      ...(staying.length === 0
        ? []
        : [
            consequence(
              'ok',
              `${listed(staying)} ${staying.length === 1 ? 'is' : 'are'} kept, with all data.`,
            ),
          ]),
      ...databasesOf(app, state.services.values()).map(({ service: { name } }) =>
        consequence(
          'hold',
          `Its database ${name} keeps running, with all data.`,
          'Attach it to another app, or remove it on the Database tab of its service.',
        ),
      ),
      consequence(
        'ok',
        `Its repository, secrets and networks are kept${record?.registry ? `, as are its images in ${record.registry}` : ''}.`,
      ),
    ],
    confirm: isPreview ? 'Remove preview' : `Remove ${app}`,
    destructive: true,
    typedName: isPreview && wish.volumes.length === 0 ? null : app,
    note: 'Cannot be undone.',
  }
}

/** Removes the services of one app, then its images. Throws `engine.notFound`. */
function removalSteps(app: string, state: ClusterState, tools: AppTools): Step[] {
  const services = servicesOf(app, state)
  const versions = recordIn(services[0].labels)?.versions ?? []
  const removal = ({ id, name }: Service): Step => ({
    title: `Remove the service ${name}`,
    async *take(around, ending) {
      const request = { method: 'DELETE', path: `/services/${id}`, about: `service ${name}` } as const
      await engineRequest(await around.engine(ending), request, ending)
      const ended = yield* watch(around, ending, followRemoval(id, name))
      return ended === null ? { state: 'stopped' } : { state: 'done', detail: ended.detail }
    },
  })
  const clear: Step = {
    title: `Remove the images of ${app} from the nodes`,
    async *take(around, ending) {
      yield { detail: '' }
      const names = namesOf(
        app,
        versions.map(({ image }) => image),
      )
      const kept = { images: new Set<string>(), names, labels: new Set<string>() }
      const missing = await clearVersions(await around.engine(ending), tools, { app, kept }, ending)
      tools.appBook.forget(tools.connection.id, app)
      await tools.buildSecrets.keep(app, {})
      return {
        state: 'done',
        detail: missing.length === 0 ? 'Removed' : `Could not clean up ${listed(missing)}`,
      }
    },
  }
  return [...services.toReversed().map(removal), clear]
}

/** Throws `engine.notFound`. */
export async function removeApp(wish: RemoveApp, tools: AppTools, signal: AbortSignal): Promise<Accepted> {
  const { app, because } = wish
  const state = await tools.picture(signal)
  const [own] = servicesOf(app, state)
  const volumes = goingVolumes(wish, own, state).map(({ node, name }) => ({
    node,
    name,
    hostname: state.nodes.get(node)?.hostname ?? node,
  }))
  const dismissal = because === undefined ? dismissing(own, state) : null
  const steps = [
    ...(dismissal === null ? [] : [dismissal]),
    ...[...previewsOf(app, state.services.values()), own].flatMap(({ name }) =>
      removalSteps(name, state, tools),
    ),
    ...(volumes.length === 0 ? [] : [removingVolumes(volumes, tools, { said: [], stays: [] })]),
  ]
  return {
    target: { kind: 'service', id: own.id, name: app },
    follow: {
      kind: 'steps',
      run: (around, ending) =>
        takeSteps(
          steps,
          {
            done: () => (because === undefined ? `${app} was removed` : `Removed, because ${because}`),
            standing: () => `${app} was only partly removed`,
          },
          around,
          ending,
        ),
    },
    warnings: [],
    undo: null,
    action: wish,
  }
}
