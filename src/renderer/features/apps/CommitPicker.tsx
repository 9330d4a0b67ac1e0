// Lets the user pick a commit: either search the branch's recent commits, or enter a branch, tag or hash.
import { Combobox, TextInput, useCombobox } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useEffect } from 'react'
import type { App, RepositoryCommit, RepositoryRefs } from '#shared/model/apps/app.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import classes from './CommitPicker.module.css'
import { findBuiltVersion, isLiveCommit } from './appDisplay.ts'

export interface CommitSuggestions {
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
  readonly offers: CommitSuggestions | null
  readonly isLoading: boolean
  readonly query: string
  readonly onQueryChange: (query: string) => void
  readonly chosen: CommitChoice | null
  readonly onChoose: (choice: CommitChoice) => void
  /** Called on Enter if no option is highlighted. */
  readonly onEnter: () => void
  readonly onEscape: () => void
}

/** The maximum number of branches to suggest. Tags have the same limit. */
const MAX_REF_MATCHES = 8

/**
 * Returns the commits, branches and tags that match the query, or the recent commits if the query is empty.
 */
export function getChoices(suggestions: CommitSuggestions | null, query: string): CommitChoice[] {
  const text = query.trim()
  const searchText = text.toLowerCase()
  const { commits = [], refs } = suggestions ?? {}
  const matchingCommits = commits
    .filter(
      ({ commit, subject, by }) =>
        commit.startsWith(searchText) || `${subject}\n${by}`.toLowerCase().includes(searchText),
    )
    .map((commit): CommitChoice => ({ ref: commit.commit, kind: 'commit', commit }))
  if (searchText === '') return matchingCommits
  const matchRefs = (kind: 'branch' | 'tag', names: readonly string[] = []): CommitChoice[] =>
    names
      .filter((name) => name.toLowerCase().includes(searchText))
      .slice(0, MAX_REF_MATCHES)
      .map((ref) => ({ ref, kind, commit: null }))
  const matches = [
    ...matchRefs('branch', refs?.branches),
    ...matchRefs('tag', refs?.tags),
    ...matchingCommits,
  ]
  const isCommit = /^[0-9a-f]{4,40}$/.test(searchText)
  const isKnown = matches.some(({ ref, kind }) =>
    kind === 'commit' ? ref.startsWith(searchText) : ref === text,
  )
  // Offer the typed text itself if it looks like a commit hash, or if the suggestions have not loaded.
  const isUnlisted = !isKnown && (isCommit || suggestions === null)
  return isUnlisted ? [...matches, { ref: text, kind: 'commit', commit: null }] : matches
}

export function CommitPicker(props: CommitPickerProps) {
  const {
    app,
    offers: suggestions,
    isLoading,
    query,
    onQueryChange,
    chosen: selected,
    onChoose,
    onEnter,
    onEscape,
  } = props
  const combobox = useCombobox({ opened: true })
  const choices = getChoices(suggestions, query)
  const keyOf = ({ kind, ref }: CommitChoice): string => `${kind} ${ref}`
  // Reset the highlighted option when the list of options changes.
  useEffect(() => {
    if (query === '') combobox.resetSelectedOption()
    else combobox.selectFirstOption()
    // oxlint-disable-next-line react/exhaustive-deps
  }, [query, suggestions])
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
          value={query}
          onChange={(event) => onQueryChange(event.currentTarget.value)}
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
            aria-selected={selected !== null && keyOf(selected) === keyOf(choice)}
          >
            <Row app={app} choice={choice} />
          </Combobox.Option>
        ))}
        {isLoading && <LoadingRows label="Loading recent commits" rows={5} />}
        {choices.length === 0 && !isLoading && (
          <Combobox.Empty>
            {suggestions === null
              ? 'Enter a commit, a tag or a branch'
              : query === ''
                ? 'The branch has no commits yet'
                : `No matches for “${query.trim()}”`}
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
  const version = findBuiltVersion(app, commit.commit)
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
      ) : isLiveCommit(app, version.commit) ? (
        <StatusLabel status="ok">Live</StatusLabel>
      ) : version.image === app.next?.version.image ? (
        <StatusLabel status="busy">New</StatusLabel>
      ) : (
        <StatusLabel status="done">Built</StatusLabel>
      )}
    </>
  )
}
