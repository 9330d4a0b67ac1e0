// Loads a stack's files, creates a deploy plan from them, and keeps the plan in memory until it is deployed.
import { AppError } from '#shared/errors.ts'
import type {
  ComposeProblem,
  PlanFinding,
  StackCheck,
  StackPlan,
  StackSource,
} from '#shared/model/swarm/stack.ts'
import { createStackLoader } from '#core/compose/loadInWorker.ts'
import type { LoadResult } from '#core/compose/loadStack.ts'
import { findDeclaration } from '../model/findDeclaration.ts'
import { createFindingLocator } from './locateFinding.ts'
import { maskItems, findSecretValues } from '../revisions/maskVariables.ts'
import { assertNoLostVariables } from '../revisions/inheritedVariables.ts'
import type { PendingPlan } from './pendingPlans.ts'
import { stableStringify } from '#shared/util/json.ts'
import { pinToNodeIds } from './pinToNodeIds.ts'
import { createDeployPlan, type PlanOptions } from './createDeployPlan.ts'
import { matchesFingerprint } from '../model/secretFingerprints.ts'
import { findBindMounts } from './planChecks.ts'
import { describeCrlfScripts, isCrlfScript } from '../files/crlfScripts.ts'
import { checkReplacement } from './replacement.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import {
  chooseObjectVersions,
  pinData,
  removeSecretValues,
  startPlanning,
  type PlanContext,
  type Planning,
  type PlanRequest,
} from './planningPhases.ts'
import { findHistoryProblems } from './findHistoryProblems.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { withRoutes } from '#core/compose/projectRoutes.ts'
import { planRoutes } from './planRoutes.ts'
import { nameBuilds } from '../build/nameBuilds.ts'

const NO_SERVICES: PlanFinding = {
  severity: 'error',
  code: 'plan.noServices',
  message: 'The project has no services to deploy.',
  hint: 'If its services have profiles, include one, or set COMPOSE_PROFILES in .env.',
  item: null,
  place: null,
}

/**
 * Throws AppError `compose.invalid` if the files have errors, and lists them in `details.problems`. Docker errors are
 * passed on.
 */
export async function planSource(
  context: PlanContext,
  request: PlanRequest,
  signal: AbortSignal,
): Promise<PendingPlan> {
  const { loader = createStackLoader() } = request
  const load = async (source: StackSource) => assertValid(await loader(source, signal), request)
  const { builds: resolved } = await load(request.source)
  const named = await nameBuilds(request.source, { ...request, git: context.stacks.git, resolved }, signal)
  const unrouted = withRoutes(named.source, {})
  const original = await load(unrouted)
  const planning = await startPlanning(context, request, original.file, signal)

  const versioned = await chooseObjectVersions(planning, unrouted, loader)
  // The editor does not show the pins, so line numbers must refer to the files without them.
  const unpinned = await load(versioned.source)

  const isProject = request.rollbackTarget === undefined && readProjectRecord(named.source) !== null
  const pinned = await pinData(planning, versioned.source, isProject)
  const stored = pinToNodeIds(pinned, planning)
  const routed = await planRoutes(planning)
  const edited = withRoutes(stored.source, routed.routes)
  const { file, problems } = await load(edited)
  // A domain closes a port, which Docker then cannot reject.
  const remains = ({ code, message }: ComposeProblem): boolean =>
    code !== 'compose.engineRefuses' || problems.some((each) => each.message === message)

  const { source, fileFingerprints } = removeSecretValues(planning, edited, file, versioned.requested)
  const options: PlanOptions = {
    ...request,
    source,
    files: edited.files,
    listings: edited.listings,
    file,
    builds: named.builds,
    setsUpProxy: routed.setup !== undefined,
    isSameSecret: (id, data) =>
      versioned.matchingIds?.has(id) === true || matchesFingerprint(planning.fingerprints, id, data),
    findings: [
      ...(isProject && file.services.length === 0 ? [NO_SERVICES] : []),
      ...versioned.findings,
      ...stored.findings,
      ...routed.findings,
      ...findHistoryProblems(source, planning),
      ...unpinned.problems.filter((each) => each.severity === 'warning' && remains(each)).map(toFinding),
      ...listProjectNotes(source, planning.previousSources[0]),
      ...describeCrlfScripts([
        ...edited.files.flatMap(({ path, text, encoding }) =>
          isCrlfScript(path, Buffer.from(text, encoding)) ? path : [],
        ),
        ...named.builds.flatMap(({ crlfScripts }) => crlfScripts),
      ]),
    ],
  }
  const compared = await createDeployPlan(planning, options)
  const planned = await checkReplacement({ ...compared, replacement: request.replacement }, signal)

  const plan = toReviewablePlan(planning, planned, { file, source: versioned.source, check: unpinned.check })
  const result: PendingPlan = {
    ...planned,
    // Changing the domains of the live revision is not a rollback.
    rollbackTarget:
      request.domains || request.restoresAddresses ? undefined : request.rollbackTarget?.revision,
    plan: {
      ...plan,
      ...(source.code && { code: source.code }),
      ...(pinned.storage && { storage: pinned.storage }),
    },
    newestRevision: planning.newest,
    renamedObjects: versioned.renamed,
    proxySetup: routed.setup,
    newDomains: routed.newDomains,
    repeatedDomains: routed.repeatedDomains,
    ...(fileFingerprints && { fileFingerprints }),
    unsetVariables: findUnsetVariables(unpinned.problems, unpinned.check),
  }
  context.stacks.plans.add(result)
  return result
}

/** Masks secrets, and points each finding at its line in `source`. */
function toReviewablePlan(
  { request, previousSources }: Planning,
  pending: PendingPlan,
  {
    file,
    source,
    check,
  }: { readonly file: ComposeFile; readonly source: StackSource; readonly check: StackCheck },
): StackPlan {
  const { stack, replacement, secretBaseline } = request
  const { plan } = pending
  const services = new Map(check.services.map(({ name, place }) => [`${stack}_${name}`, place]))
  const locate = (finding: PlanFinding): PlanFinding['place'] => {
    const { item, kind = 'service', place } = finding
    if (place !== null || item === null) return place
    return kind === 'service' ? (services.get(item) ?? null) : findDeclaration(file, source, stack, finding)
  }
  return {
    ...plan,
    commands: [...(replacement?.commands ?? []), ...plan.commands],
    // The plan also shows the services' current specs, so secrets from earlier deploys must be masked too.
    items: maskItems(findSecretValues([pending.source, ...previousSources]), plan.items),
    findings: [...plan.findings, ...(secretBaseline?.author === undefined ? [] : findBindMounts(pending))]
      .map(createFindingLocator(source, stack))
      .map((each) => ({ ...each, place: locate(each) })),
  }
}

function assertValid({ file, problems, check, builds }: LoadResult, request: PlanRequest) {
  const usedNames = file?.read.variables ?? new Set(check.variables.map(({ name }) => name))
  if (request.lost) assertNoLostVariables(request.lost, usedNames, check)
  const errors = problems.filter(({ severity }) => severity === 'error')
  if (file === null || errors.length > 0) throw invalidFilesError(problems, request.stack)
  return { file, problems, check, builds }
}

/**
 * Lists the variables that the Compose loader warned about as unset. This excludes pass-through variables,
 * as in `environment: [DEBUG]`, because they are optional.
 */
export function findUnsetVariables(problems: readonly ComposeProblem[], { variables }: StackCheck): string[] {
  const warningLocations = new Set(
    problems.flatMap(({ code, place }) => (code === 'compose.variableUnset' ? stableStringify(place) : [])),
  )
  return variables
    .filter(({ places }) => places.some((place) => warningLocations.has(stableStringify(place))))
    .map(({ name }) => name)
}

/** The message shows the first error. `details.problems` lists all problems. */
export function invalidFilesError(problems: readonly ComposeProblem[], stack: string): AppError {
  const errors = problems.filter(({ severity }) => severity === 'error')
  const [first] = errors
  const locationText = first?.place ? ` (${first.place.file}, line ${first.place.line})` : ''
  const more = errors.length > 1 ? ` And ${errors.length - 1} more.` : ''
  return new AppError(
    'compose.invalid',
    first === undefined ? `The files of ${stack} cannot be read.` : `${first.message}${locationText}${more}`,
    { ...(first?.hint ? { hint: first.hint } : {}), details: { problems } },
  )
}

/**
 * Converts a Compose loader warning for use in the plan. If Docker would reject the setting, the warning
 * becomes an error, so that the deploy does not fail halfway.
 */
const toFinding = ({ code, message, hint, place }: ComposeProblem): PlanFinding => ({
  severity: code === 'compose.engineRefuses' ? 'error' : 'warning',
  code,
  message,
  hint,
  item: null,
  place,
})

/**
 * A note about published ports does not apply to services that have a domain instead. A loss that the user accepted
 * is a warning only in its first deploy.
 */
function listProjectNotes(source: StackSource, previous: StackSource | undefined): PlanFinding[] {
  const { notes = [], routes = {} } = readProjectRecord(source) ?? {}
  const accepted = (previous && readProjectRecord(previous))?.notes.filter(({ code }) => code === 'cannotRun')
  return notes.flatMap(({ services, ...note }) => {
    if (services?.every((key) => Object.hasOwn(routes, key))) return []
    const severity = accepted?.some(({ message }) => message === note.message) ? 'note' : note.severity
    return { ...note, severity, code: `compose.${note.code}`, item: null, place: null }
  })
}
