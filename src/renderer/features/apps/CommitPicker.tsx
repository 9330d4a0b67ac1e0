// Picks a commit by searching the branch's recent commits or entering a branch, tag or hash.
import { Combobox, TextInput, useCombobox } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useEffect } from 'react'
import type { App, RepositoryCommit, RepositoryRefs } from '../../../shared/model/app.ts'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import typography from '../../ui/typography.module.css'
import classes from './CommitPicker.module.css'
import { builtVersion, currentVersion } from './appWords.ts'

export interface CommitOffers {
  readonly commits: readonly RepositoryCommit[]
  readonly refs: RepositoryRefs
}

export interface CommitChoice {
  /** Branch, tag or commit. */
  readonly ref: string
  readonly kind: 'commit' | 'branch' | 'tag'
  /** Null if the ref has not been resolved to a commit yet. */
  readonly commit: RepositoryCommit | null
}

export interface CommitPickerProps {
  readonly app: App
  /** Null while loading or if the repository could not be read. */
  readonly offers: CommitOffers | null
  readonly isLoading: boolean
  readonly typed: string
  readonly onType: (typed: string) => void
  readonly chosen: CommitChoice | null
  readonly onChoose: (choice: CommitChoice) => void
  /** Called on Enter if no option is highlighted. */
  readonly onEnter: () => void
  readonly onEscape: () => void
}

/** Applies separately to matching branches and matching tags. */
const mostRefs = 8

/** Returns the recent commits for an empty query. Otherwise returns the matches, or the query as a literal ref. */
export function choicesFor(offers: CommitOffers | null, typed: string): CommitChoice[] {
  const text = typed.trim()
  const wanted = text.toLowerCase()
  const { commits = [], refs } = offers ?? {}
  const listed = commits
    .filter(
      ({ commit, subject, by }) =>
        commit.startsWith(wanted) || `${subject}\n${by}`.toLowerCase().includes(wanted),
    )
    .map((commit): CommitChoice => ({ ref: commit.commit, kind: 'commit', commit }))
  if (wanted === '') return listed
  const named = (kind: 'branch' | 'tag', names: readonly string[] = []): CommitChoice[] =>
    names
      .filter((name) => name.toLowerCase().includes(wanted))
      .slice(0, mostRefs)
      .map((ref) => ({ ref, kind, commit: null }))
  const found = [...named('branch', refs?.branches), ...named('tag', refs?.tags), ...listed]
  const isCommit = /^[0-9a-f]{4,40}$/.test(wanted)
  const isKnown = found.some(({ ref, kind }) => (kind === 'commit' ? ref.startsWith(wanted) : ref === text))
  // Accept the hash of an older commit, or any text if the repository could not be read.
  const isUnlisted = !isKnown && (isCommit || offers === null)
  return isUnlisted ? [...found, { ref: text, kind: 'commit', commit: null }] : found
}

export function CommitPicker(props: CommitPickerProps) {
  const { app, offers, isLoading, typed, onType, chosen, onChoose, onEnter, onEscape } = props
  const combobox = useCombobox({ opened: true })
  const choices = choicesFor(offers, typed)
  const keyOf = ({ kind, ref }: CommitChoice): string => `${kind} ${ref}`
  // The options have changed, so the highlighted index is stale.
  useEffect(() => {
    if (typed === '') combobox.resetSelectedOption()
    else combobox.selectFirstOption()
    // oxlint-disable-next-line react/exhaustive-deps
  }, [typed, offers])
  return (
    <Combobox
      store={combobox}
      onOptionSubmit={(key) => {
        const choice = choices.find((each) => keyOf(each) === key)
        if (choice !== undefined) onChoose(choice)
        combobox.resetSelectedOption()
      }}
    >
      <Combobox.EventsTarget withExpandedAttribute>
        <TextInput
          aria-label="Commit, tag or branch"
          placeholder="Search commits, or enter a hash, tag or branch"
          leftSection={<IconSearch size={15} stroke={1.6} aria-hidden />}
          value={typed}
          onChange={(event) => onType(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === 'Escape') onEscape()
            if (event.key === 'Enter' && combobox.getSelectedOptionIndex() === -1) onEnter()
          }}
          autoComplete="off"
          spellCheck={false}
          data-autofocus
        />
      </Combobox.EventsTarget>
      <Combobox.Options className={classes.list ?? ''} aria-label="Commits">
        {choices.map((choice) => (
          <Combobox.Option
            key={keyOf(choice)}
            value={keyOf(choice)}
            className={classes.choice ?? ''}
            aria-selected={chosen !== null && keyOf(chosen) === keyOf(choice)}
          >
            <Row app={app} choice={choice} />
          </Combobox.Option>
        ))}
        {isLoading && <LoadingRows label="Loading recent commits" rows={5} />}
        {choices.length === 0 && !isLoading && (
          <Combobox.Empty>
            {offers === null
              ? 'Enter a commit, a tag or a branch'
              : typed === ''
                ? 'The branch has no commits yet'
                : `No matches for “${typed.trim()}”`}
          </Combobox.Empty>
        )}
      </Combobox.Options>
    </Combobox>
  )
}

function Row({ app, choice: { commit, ref, kind } }: { readonly app: App; readonly choice: CommitChoice }) {
  if (commit === null)
    return (
      <>
        <span className={typography.small}>{kind}</span>
        <span className={classes.ref}>{ref}</span>
      </>
    )
  const version = builtVersion(app, commit.commit)
  return (
    <>
      <span className={classes.mono}>{commit.commit.slice(0, 7)}</span>
      <span title={commit.subject}>{commit.subject}</span>
      <span className={typography.small} title={commit.by}>
        {commit.by}
      </span>
      <span className={typography.small}>
        <RelativeTime at={commit.at} />
      </span>
      {version === undefined ? (
        <span />
      ) : version === currentVersion(app) ? (
        <StatusWord status="ok">Live</StatusWord>
      ) : version.image === app.next?.version.image ? (
        <StatusWord status="busy">New</StatusWord>
      ) : (
        <StatusWord status="done">Built</StatusWord>
      )}
    </>
  )
}
