// Looks up built-in templates and catalog templates. Also reads the cluster details needed to fill in a
// template.
import { findProxy } from '#core/proxy/findProxy.ts'
import { AppError } from '#shared/errors.ts'
import type { StackFirstVisit } from '#shared/model/apps/template.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { readService } from '#core/state/read/rawService.ts'
import type { AllNodeConnections } from '#core/nodeConnections/nodeConnectionManager.ts'
import type { RevisionTable } from '../revisions/revisionTable.ts'
import type { Catalogs } from './catalogs.ts'
import type { TemplateTarget } from './fillTemplate.ts'
import { describeFirstVisit, findDeployedOrigin } from './accessInstructions.ts'
import type { Template } from './template.ts'
import type { SharedHistory } from '../sharedHistory/sharedHistory.ts'

interface TemplateLibraryDeps {
  readonly clusters: Clusters
  readonly nodeConnections: Pick<AllNodeConnections, 'host'>
  readonly catalogs: Catalogs
  readonly revisions: Pick<RevisionTable, 'list'>
  readonly history: Pick<SharedHistory, 'sync'>
}

export interface TemplateLibrary {
  /** Throws AppError `engine.notFound` if the template does not exist. */
  readonly find: (reference: { readonly catalogue: string; readonly id: string }) => Promise<Template>
  /** Reads the cluster details that `fillTemplate` needs. Searches for Traefik only if `domain` is not empty. */
  readonly readTarget: (
    connectionId: string,
    stack: string,
    domain: string,
    signal: AbortSignal,
  ) => Promise<TemplateTarget>
  /** Returns the app's first-login instructions, or null if the stack was not created from a template. */
  readonly firstVisit: (
    connectionId: string,
    stack: string,
    signal: AbortSignal,
  ) => Promise<StackFirstVisit | null>
}

/** Imports the templates on first use, because each template parses its Compose file when it is imported. */
export const loadBuiltInTemplates = async (): Promise<readonly Template[]> =>
  (await import('./builtIn/index.ts')).builtInTemplates

export const createTemplateLibrary = ({
  clusters,
  nodeConnections,
  catalogs,
  revisions,
  history,
}: TemplateLibraryDeps): TemplateLibrary => ({
  find: async ({ catalogue, id }) => {
    const all =
      catalogue === ''
        ? await loadBuiltInTemplates()
        : (await catalogs.all()).flatMap((each) => each.templates)
    const found = all.find(({ entry }) => entry.id === id && entry.catalogue === catalogue)
    if (found === undefined)
      throw new AppError('engine.notFound', `There is no template ${id}.`, {
        hint: catalogue === '' ? '' : 'If the template’s catalog was removed, add the catalog again.',
      })
    return found
  },
  firstVisit: async (connectionId, stack, signal) => {
    const state = await clusters.get(connectionId).feed.synced(signal)
    await history.sync(connectionId, stack, signal, { ifChanged: true })
    const origin = findDeployedOrigin(revisions.list(state.info?.swarmId ?? '', stack))
    if (origin === undefined) return null
    const builtIn = origin.catalogue === '' ? await loadBuiltInTemplates() : []
    const template = builtIn.find(({ entry }) => entry.id === origin.id)
    const site = [...state.services.values()].find(
      ({ name }) => name === `${stack}_${template?.site?.service}`,
    )
    if (site === undefined)
      return describeFirstVisit(stack, origin, template, state, template?.site ? null : {})
    const { Spec } = await readService(await clusters.engine(connectionId, signal), site.id, signal)
    const env = (Spec.TaskTemplate.ContainerSpec?.Env ?? []).map(
      (line) => [line.replace(/=.*/s, ''), line.replace(/^[^=]*=?/, '')] as const,
    )
    return describeFirstVisit(stack, origin, template, state, Object.fromEntries(env))
  },
  readTarget: async (connectionId, stack, domain, signal) => {
    const state = await clusters.get(connectionId).feed.synced(signal)
    const nodeHost = (nodeId: string, each: AbortSignal) => nodeConnections.host(connectionId, nodeId, each)
    return {
      nodes: [...state.nodes.values()],
      services: [...state.services.values()].filter((service) => service.stack !== stack),
      hasCustomLogDriver: state.info?.hasCustomLogDriver,
      proxy:
        domain === ''
          ? null
          : await findProxy(await clusters.engine(connectionId, signal), state, { nodeHost }, signal),
    }
  },
})
