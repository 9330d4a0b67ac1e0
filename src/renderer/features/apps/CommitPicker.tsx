// Any commit of an app's repository: searched among the newest ones of its branch, or named by branch, tag or commit.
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
  /** Null where only the repository knows it. */
  readonly commit: RepositoryCommit | null
}

export interface CommitPickerProps {
  readonly app: App
  /** Null where the repository did not tell them, or has yet to. */
  readonly offers: CommitOffers | null
  readonly isLoading: boolean
  readonly typed: string
  readonly onType: (typed: string) => void
  readonly chosen: CommitChoice | null
  readonly onChoose: (choice: CommitChoice) => void
  /** Enter, where nothing is marked in the list. */
  readonly onEnter: () => void
  readonly onEscape: () => void
}

/** Branches and tags of one name part. */
const mostRefs = 8

/** The newest commits; of all that the repository offers, what has `typed` in it, and else `typed` itself. */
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
  // An older commit, or whatever it is where the repository told nothing.
  const isUnlisted = !isKnown && (isCommit || offers === null)
  return isUnlisted ? [...found, { ref: text, kind: 'commit', commit: null }] : found
}

export function CommitPicker(props: CommitPickerProps) {
  const { app, offers, isLoading, typed, onType, chosen, onChoose, onEnter, onEscape } = props
  const combobox = useCombobox({ opened: true })
  const choices = choicesFor(offers, typed)
  const keyOf = ({ kind, ref }: CommitChoice): string => `${kind} ${ref}`
  // What was marked may stand elsewhere by now.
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
          placeholder="Find a commit, or enter another one, a tag or a branch"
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
        {isLoading && <LoadingRows label="Reading the newest commits" rows={5} />}
        {choices.length === 0 && !isLoading && (
          <Combobox.Empty>
            {offers === null
              ? 'Enter a commit, a tag or a branch'
              : typed === ''
                ? 'The branch has no commits yet'
                : `Nothing has “${typed.trim()}” in it`}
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
