// Builds a sentence from an audit entry. The stored clause has neither the target nor the outcome, and earlier
// releases and the always-on host write it too, so the sentence is built for display only.
import type { AuditEntry } from '../model/audit.ts'
import { capitalize } from '../text/strings.ts'

type Entry = Pick<AuditEntry, 'what' | 'target' | 'text' | 'outcome' | 'detail'>
type VerbForms = readonly [base: string, past: string, gerund: string]

const REGULAR_VERBS = `accept add adopt attach authorize back change close copy create delete demote deploy detach disconnect
  dismiss download drain duplicate edit finish force forward install join migrate mount move mute open promote pull rebalance
  reconnect remount remove rename renew replace restart restore restrict revoke roll rotate save scale start switch test
  trust turn uninstall unlock unmute update upgrade upload use view`

const VERBS: readonly VerbForms[] = [
  ...REGULAR_VERBS.split(/\s+/).map((verb): VerbForms => {
    const stem = verb.replace(/e$/, '')
    return [verb, `${stem.replace(/(?<![aeiou])y$/, 'i')}ed`, `${stem}ing`]
  }),
  ['build', 'built', 'building'],
  ['forget', 'forgot', 'forgetting'],
  ['free', 'freed', 'freeing'],
  ['keep', 'kept', 'keeping'],
  ['leave', 'left', 'leaving'],
  ['log', 'logged', 'logging'],
  ['pin', 'pinned', 'pinning'],
  ['push', 'pushed', 'pushing'],
  ['run', 'ran', 'running'],
  ['send', 'sent', 'sending'],
  ['set', 'set', 'setting'],
  ['stop', 'stopped', 'stopping'],
  ['unpin', 'unpinned', 'unpinning'],
]
const verbsByWord = new Map(VERBS.flatMap((forms) => [forms[0], forms[1]].map((word) => [word, forms])))

/** Marks the target's position. No name or path can contain it. */
const TARGET = '\0'

/**
 * Rules that reword an audit entry. The first rule that matches the entry's `what` and `text` replaces the
 * matched text with `phrase`, in which `@` stands for the target's name.
 */
const PHRASES: ReadonlyArray<readonly [what: RegExp, text: RegExp, phrase: string]> = [
  [/^setting\./, /$/, ' @'],
  [/^swarm\./, /^(unlock|change)(?: the)?/, '$1 the swarm'],
  [/^swarm\.startEngine|^image\.prune|^alwaysOn\.(authorize|forget|\w*install|update)/, /$/, ' on @'],
  [/^alwaysOn\.move/, /$/, ' to the @'],
  [/^alwaysOn\.unmark/, /its record/, 'the record of the @'],
  [/^alwaysOn\.take/, /^rule moved here/, 'move the rule @ to the always-on host'],
  [/^alwaysOn\.take/, /^(.+) (moved|copied) here/, '$2 $1 for @ to the always-on host'],
  [/^cluster\.rebalance/, /.+/, 'rebalance @'],
  [/^cluster\.rebuild/, /^restore on/, 'restore everything from @ on'],
  [/^swarm\.(?!backup)|^cluster\.(?!rebuild)|^node\.update|^task\.replace|^webhook\./, /^/, ''],
  [/^service\.(un)?pin/, /^\w+ /, '$&'],
  [/^(secret|config)\.rotate/, /.+/, 'rotate @'],
  [/^stack\.deploy$/, /the stack as planned/, '@'],
  [/^compose\.up/, /.+/, 'start the Compose project @'],
  [/^compose\.down/, /.+/, 'stop the Compose project @'],
  [/^app\.(registry|proxy)/, /^store images|^run/, 'set up @'],
  [/^app\.switch/, /^run/, 'switch @ to'],
  [/^app\.preview$/, /^preview (.+)/, 'deploy $1 as a preview of @'],
  [/^app\.beside|^backup\.test/, /another version|the backup/, '$& of @'],
  [/^backup\.remove/, /item(s?)$/, 'backup$1 of @'],
  [/^backup\.download/, /the backup of/, 'the backup of @ from'],
  [/^database\.add/, /$/, ' as @'],
  [/^database\.prune/, /$/, ' of @'],
  [/^image\.build/, /$/, ' @'],
  [/^node\.drain/, /^drain[^,]*/, 'drain @'],
  [/^node\.openPort/, /^open \S+/, '$& on @'],
  [/^node\.\w+Link/, /(custom )?route/, 'the $& of @'],
  [/^service\.exec/, /(every|one) task/, '$& of @'],
  [/^volume\.relocate/, /the location/, '$& of @'],
  [/^volume\.mount|\.(\w+File|createFolder|upload|download)$/, /( on \S+)?$/, ' in @$1'],
  [/^terminal\.open/, /^command opened/, 'run a command in @'],
  [/^terminal\.open/, /^(.+?) opened/, 'use a $1 in @'],
  [/^port\.forward/, /^(port \S+) opened at/, 'forward $1 of @ to'],
  [/^rule\.followLabels/, /^(.+) switched (\w+)/, 'turn $2 $1'],
  [/^rule\.run/, /^rule run/, 'start the rule @'],
  [/^rule\./, /^rule (switched \w+|\w+)/, '$1 the rule @'],
  [/^exposure\./, /$/, ' (@)'],
  [/^heartbeat\./, /^heartbeat (\w+)/, '$1 the heartbeat to @'],
  [/^person\.add/, /^got a token/, 'create a token for @'],
  [/^person\.revoke/, /.+/, 'revoke the token of @'],
  [/^registry\.logIn/, /^\w+ in/, '$& to @'],
  [/^connection\.(add|remove)/, /^(added|removed) (.+)/, '$1 the connection @ ($2)'],
  [/^connection\.update/, /^(made|allowed)/, 'change the connection @: $1'],
  [
    /./,
    /^\w+ the (app|backup destination|config|database|network|preview(?=:)|secret|service|share|stack|volume)\b/,
    '$& @',
  ],
  [/./, /^(back up|roll back|\w+)(?=$| (by|from|in|into|on|to) )/, '$& @'],
  [/./, /\bits (Raft state|host key|\w+)/, 'the $1 of @'],
  [/./, /$/, ' of @'],
]

/** The outcome comes first, because a narrow window cuts off the end. */
const OUTCOMES: Readonly<
  Record<Entry['outcome'], readonly [prefix: string, form: 0 | 1 | 2, suffix?: string]>
> = {
  done: ['', 1],
  converged: ['', 1],
  running: ['', 2, '…'],
  failed: ['Failed to ', 0],
  rolledBack: ['Failed to ', 0, ' (rolled back)'],
  refused: ['Could not ', 0],
  paused: ['Paused while ', 2],
  stopped: ['Did not finish ', 2],
  superseded: ['Tried to ', 0, ' (superseded)'],
  detached: ['Tried to ', 0, ' (result unknown)'],
}

export interface AuditSentence {
  /** The sentence, split so that the target's name can be bold. `target` is empty if the sentence omits it. */
  readonly parts: readonly [before: string, target: string, after: string]
  readonly detail: string
}

/** Results that only repeat the sentence. */
const REDUNDANT_DETAIL = /^(?:(?:Autolock|Shared stack history) is (?:on|off)|The unlock key was rotated)$/

export function toAuditSentence(entry: Entry): AuditSentence {
  const { what, text, outcome } = entry
  const { target, detail } = withBackupResult(entry)
  const [, pattern = '', phrase = ''] =
    PHRASES.find(([kinds, each]) => kinds.test(what) && each.test(text)) ?? []
  const rewritten = text.replace(pattern, phrase.replace('@', TARGET))
  const hasVerb = verbsByWord.has(rewritten.split(' ')[0] ?? '')
  const [prefix, form, suffix = ''] = OUTCOMES[outcome]
  const conjugate = (word: string): string => verbsByWord.get(word)?.[form] ?? word
  // A second verb follows `and`, but not inside a path or a quotation.
  const clause = hasVerb
    ? rewritten.replaceAll(/^\w+|(?<=^[^/“]* and )(delete|deploy|force|keep|push|tested)(?= )/g, conjugate)
    : `${conjugate('run')} “${text}” on ${TARGET}`
  const [before = '', ...after] = capitalize(`${prefix}${clause}${suffix}`).split(TARGET)
  return {
    parts: [before, after.length === 0 ? '' : target, after.join('')],
    detail: REDUNDANT_DETAIL.test(detail) ? '' : detail,
  }
}

/** A backup's target is only the request, such as `all data`. Its result names the data that was saved. */
function withBackupResult({ what, outcome, target, detail }: Entry): Pick<Entry, 'target' | 'detail'> {
  if (what !== 'backup.create' || outcome !== 'converged') return { target, detail }
  const [, saved, size, notes] = /^Backed up (.+?)(?: \(([^)]+)\))?(?:; (.*))?$/s.exec(detail) ?? []
  return saved === undefined
    ? { target, detail }
    : { target: saved, detail: [size, notes].filter(Boolean).join('; ') }
}
