// Each rule is owned by the access token that created or last changed it. The rule is disabled when that
// token is revoked or expires.
import type { Caller } from '#shared/contract/index.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import type { OwnedRule } from '#shared/model/person.ts'
import type { TokenState } from '../accessTokens/index.ts'
import type { RuleStore } from './ruleStore.ts'
import type { AutomationDeps } from './deps.ts'

const EXPIRY_WARNING_MS = 7 * 24 * 3_600_000

/**
 * Earlier releases stored only the name of a rule's creator. This one-time migration makes the access token
 * with that name the rule's owner. A rule with no matching token keeps running without an owner, because an
 * upgrade must not stop scheduled backups.
 */
export function assignLegacyOwners({
  ruleStore,
  tokens,
}: Pick<AutomationDeps, 'ruleStore' | 'tokens'>): void {
  for (const { rule, nextAt } of ruleStore.rules()) {
    if (rule.tokenId !== undefined || rule.fromLabels) continue
    const token = tokens().find(({ name, isExpired }) => name === rule.by && !isExpired)
    ruleStore.save({ ...rule, tokenId: token?.id ?? null }, nextAt)
  }
}

/** Groups the enabled rules by the ID of the access token that owns them. */
export function rulesByToken(ruleStore: RuleStore): Map<string, OwnedRule[]> {
  const owned = new Map<string, OwnedRule[]>()
  for (const { rule } of ruleStore.rules()) {
    const { id, name, connectionId, on, tokenId } = rule
    if (on && tokenId) owned.set(tokenId, [...(owned.get(tokenId) ?? []), { id, name, connectionId }])
  }
  return owned
}

/**
 * Returns a warning if the token that owns the rule expires within a week. The warning gives users time to
 * transfer the rule to another token before the rule is disabled.
 */
export function expiryWarning({ on, tokenId }: AutomationRule, tokens: readonly TokenState[]): string | null {
  const token = tokens.find(({ id }) => id === tokenId)
  if (!on || !token?.expiresAt || Date.parse(token.expiresAt) - Date.now() > EXPIRY_WARNING_MS) return null
  return `${token.name}’s token expires on ${token.expiresAt.slice(0, 10)}. To keep the rule running, become its owner: sign in with another token, then turn the rule off and on again.`
}

export function disableOrphanedRules({ ruleStore, tokens, audit }: AutomationDeps, caller: Caller): void {
  const owned = ruleStore.rules().filter(({ rule }) => rule.on && rule.tokenId)
  if (owned.length === 0) return
  const byId = new Map(tokens().map((token) => [token.id, token]))
  for (const { rule } of owned) {
    const token = byId.get(rule.tokenId ?? '')
    if (token?.isExpired === false) continue
    const reason = `${rule.changedBy ?? rule.by}’s token ${token === undefined ? 'was revoked' : 'expired'}`
    const problem = {
      code: token === undefined ? 'tokenRevoked' : 'tokenExpired',
      text: `Disabled because ${reason}. Remove the rule, or turn it on to become its owner.`,
      since: new Date().toISOString(),
    } as const
    ruleStore.save({ ...rule, on: false, problem }, null)
    audit(caller, rule, `rule switched off because ${reason}`)
  }
}
