// The wording of Activity's rows. The filter searches the same wording, in the page and in the stored history.
import { toAuditSentence } from '../actions/auditSentence.ts'
import type { SearchedEntry } from '../model/audit.ts'
import type { Alert } from './alert.ts'
import type { SwarmEvent } from './cluster.ts'

/** Turns an event's stored text, such as `removed`, into the rest of a sentence that starts with the object's name. */
export const toEventPredicate = (text: string): string =>
  text
    .replace(/^(?=(?:created|updated|removed|scaled|rolled back|set to|paused|promoted|demoted)\b)/, 'was ')
    .replace(/^image set to/, 'was updated to')
    .replaceAll(/\b(secret|config)s\.(\S+) set to [^,;]*(?:, \S*:\S*, \d+)?/g, '$1 $2 added')
    .replaceAll(/(?<=: |, )(secret|config|network|port|volume)s\./g, '$1 ')
    .replaceAll(/(?<=: |, )environment\./g, 'variable ')
    .replaceAll(/(?<=: |, )(?:deploy\.)?labels\./g, 'label ')
    .replace(/^(?=\d+ \w+ (?:created|updated|removed))/, 'changed: ')

/** For example, `by ada`, `by ci (API or CLI)` or `by a rule on node1`. */
export function formatActor(who: string, via: string | undefined, host?: string): string {
  // The CLI already records its user as `ada (command line)`.
  const client = via === 'rest' && !who.endsWith(')') ? ' (API or CLI)' : ''
  return `by ${who}${client}${host === undefined ? '' : ` on ${host}`}`
}

/** Returns tests for whether a row contains every word of the filter. */
export function createActivityMatcher(filter = '') {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean)
  const hasWords = (text: string, getSentence = () => ''): boolean => {
    const lower = text.toLowerCase()
    return words.every((word) => lower.includes(word) || getSentence().includes(word))
  }
  // Building a sentence is slow, and a long history repeats most of them.
  const sentences = new Map<string, string>()
  const getSentence = ({ what, text, outcome }: SearchedEntry): string => {
    const key = `${what} ${outcome} ${text}`
    const sentence =
      sentences.get(key) ??
      toAuditSentence({ what, text, outcome, target: ' ', detail: '' }).parts.join('').toLowerCase()
    sentences.set(key, sentence)
    return sentence
  }
  return {
    hasEvent: ({ actorName, text, type, attributes: { author, via }, changes = [] }: SwarmEvent): boolean =>
      hasWords(
        [actorName, toEventPredicate(text), type, author && formatActor(author, via), ...changes].join(' '),
      ),
    hasAlert: ({ text, ruleName, link }: Alert): boolean =>
      hasWords(`alert: ${text} ${ruleName} ${link?.name ?? ''}`),
    hasEntry: (entry: SearchedEntry): boolean => {
      const { who, via, host, target, text, command, detail } = entry
      const stored = `${formatActor(who, via, host)} ${target} ${text} ${command ?? ''} ${detail}`
      return hasWords(stored, () => getSentence(entry))
    },
  }
}
