// Tracks the state that image update rules need between runs: the image that the rule last saw (`lastImage`)
// and the images that it must not deploy again (`except`). The state is stored in the rule's actions, so it
// survives restarts and a move to another host. services/imageUpdateGuard.ts interprets the state.
import type { Action, ActionOf } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import { imageReference } from '#shared/services/serviceSpec.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { MAX_RUNS_PER_RULE, type RuleStore } from './ruleStore.ts'

type ImageAction = ActionOf<'service.image'>

/** A rule remembers at most this many rejected images for each service. The oldest are dropped first. */
export const MAX_REJECTED_IMAGES = 50

const isImageAction = (action: Action): action is ImageAction => action.kind === 'service.image'

function withRejected(action: ImageAction, images: readonly string[]): ImageAction {
  // Drop invalid image references. Otherwise the stored rule would fail schema validation.
  const valid = images.filter((image) => imageReference.safeParse(image).success)
  const except = [...new Set([...(action.except ?? []), ...valid])].slice(-MAX_REJECTED_IMAGES)
  return images.length === 0 ? action : { ...action, except }
}

export function imageRuleTools(ruleStore: RuleStore, { ruleId }: Caller): Pick<ActionTools, 'imageRule'> {
  const rule = ruleId === undefined ? undefined : ruleStore.find(ruleId)?.rule
  if (rule?.actions.some(isImageAction) !== true) return {}
  return {
    imageRule: {
      isOneTime: rule.when.kind === 'schedule' && rule.when.once === true,
      hasSucceeded: ruleStore
        .runs(rule.connectionId, MAX_RUNS_PER_RULE, rule.id)
        .some(({ outcome }) => outcome === 'done'),
      remember(service, { lastImage, rejected }) {
        // The rule may have been edited or removed during the run.
        const stored = ruleStore.find(rule.id)
        if (stored === null) return
        const actions = stored.rule.actions.map((action) =>
          isImageAction(action) && action.service === service
            ? withRejected(
                { ...action, lastImage: lastImage ?? action.lastImage },
                rejected === undefined ? [] : [rejected],
              )
            : action,
        )
        ruleStore.save({ ...stored.rule, actions }, stored.nextAt)
      },
    },
  }
}

/**
 * Sets `lastImage` and `except` on the actions of a new or edited rule. The rule uses `lastImage` to avoid
 * reverting a release that someone else deployed, so an edit resets the field only if the target image
 * changes.
 * @param currentImage returns undefined if the cluster is unreachable or has no such service
 */
export function withImageState(
  actions: readonly Action[],
  saved: readonly Action[],
  currentImage: (service: string) => string | undefined,
): Action[] {
  return actions.map((action) => {
    if (!isImageAction(action)) return action
    const savedAction = saved.filter(isImageAction).find(({ service }) => service === action.service)
    const isSameTarget =
      savedAction !== undefined &&
      (action.newest !== undefined ||
        action.image ===
          (savedAction.newest === undefined ? savedAction.image : withoutDigest(savedAction.lastImage ?? '')))
    const lastImage = isSameTarget ? savedAction.lastImage : currentImage(action.service)
    return withRejected({ ...action, lastImage }, savedAction?.except ?? [])
  })
}
