// What an image rule remembers between runs. The memory is part of the rule's actions (`lastImage` and `except`), so it
// survives a restart and moves with the rule. services/imageRule.ts decides what it means.
import type { Action, ActionOf } from '../../../shared/actions/index.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import { imageReference } from '../../../shared/model/serviceSpec.ts'
import { withoutDigest } from '../../../shared/text/strings.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { MAX_RUNS_PER_RULE, type RuleStore } from './ruleStore.ts'

type ImageAction = ActionOf<'service.image'>

/** For each service of a rule. The oldest entries are dropped first. */
export const MAX_REJECTED_IMAGES = 50

const isImageAction = (action: Action): action is ImageAction => action.kind === 'service.image'

function withRejected(action: ImageAction, images: readonly string[]): ImageAction {
  // An invalid reference would make the whole stored rule unreadable.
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
 * Prepares the actions of a new or edited rule. An action that names a new target starts from the service's current image.
 * Any other edit keeps the memory as it is, so that it cannot approve the revert of a release by accident.
 * @param currentImage returns undefined if the cluster is unreachable or has no such service
 */
export function withImageMemory(
  actions: readonly Action[],
  saved: readonly Action[],
  currentImage: (service: string) => string | undefined,
): Action[] {
  return actions.map((action) => {
    if (!isImageAction(action)) return action
    const before = saved.filter(isImageAction).find(({ service }) => service === action.service)
    const isSameTarget =
      before !== undefined &&
      (action.newest !== undefined ||
        action.image === (before.newest === undefined ? before.image : withoutDigest(before.lastImage ?? '')))
    const lastImage = isSameTarget ? before.lastImage : currentImage(action.service)
    return withRejected({ ...action, lastImage }, before?.except ?? [])
  })
}
