// Compares two revisions by configuration, by files, or by the changes that each deploy made.
import { Button, SegmentedControl, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { lazy, Suspense, useState } from 'react'
import { describeBuild, withoutBuildFields } from '#shared/compose/builtImages.ts'
import type { PlanItem, StackRevision, StackSource } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { formatPlural } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import { revisionQuery } from '../../stackDrafts/initialStackSource.ts'
import { FieldDiff } from '../plan/FieldDiff.tsx'
import { kindHeadings, nameInFile } from '../plan/planLabels.ts'
import { PlanComparison } from './PlanComparison.tsx'
import classes from './History.module.css'

// Lazy-loaded to keep the code editor out of the stack page's bundle.
const SideBySide = lazy(async () => ({
  default: (await import('../editor/SideBySideDiff.tsx')).SideBySideDiff,
}))

export interface RevisionPair {
  readonly left: string
  readonly right: string
}

export interface CompareRevisionsProps {
  readonly connectionId: string
  readonly stack: string
  readonly revisions: readonly StackRevision[]
  readonly pair: RevisionPair
  readonly onPair: (pair: RevisionPair | null) => void
}

export function CompareRevisions({ connectionId, stack, revisions, pair, onPair }: CompareRevisionsProps) {
  const client = useClient()
  const [mode, setMode] = useState('services')
  const left = useQuery(revisionQuery(client, connectionId, stack, pair.left))
  const right = useQuery(revisionQuery(client, connectionId, stack, pair.right))
  const data = revisions.map(({ id, number, commit }) => ({
    value: id,
    label: `Revision ${number}${commit ? ` · ${commit.slice(0, 7)}` : ''}`,
  }))
  const error = left.error ?? right.error
  return (
    <section className={classes.compare} aria-label="Comparison">
      <header>
        <Select
          aria-label="Left"
          data={data}
          value={pair.left}
          onChange={(id) => {
            if (id !== null) onPair({ ...pair, left: id })
          }}
        />
        <span>with</span>
        <Select
          aria-label="Right"
          data={data}
          value={pair.right}
          onChange={(id) => {
            if (id !== null) onPair({ ...pair, right: id })
          }}
        />
        <SegmentedControl
          aria-label="Compare by"
          data={[
            { value: 'services', label: 'Configuration' },
            { value: 'files', label: 'Files' },
            { value: 'plan', label: 'Changes made' },
          ]}
          value={mode}
          onChange={setMode}
        />
        <Button variant="subtle" size="xs" onClick={() => onPair(null)}>
          Close
        </Button>
      </header>
      {error !== null ? (
        <LoadError error={error} />
      ) : left.data === undefined || right.data === undefined ? (
        <LoadingRows label="Reading both revisions" />
      ) : mode === 'files' ? (
        <FilesDiff
          left={left.data.source}
          right={right.data.source}
          names={[`revision ${left.data.revision.number}`, `revision ${right.data.revision.number}`]}
        />
      ) : mode === 'plan' ? (
        <PlanComparison stack={stack} left={left.data} right={right.data} />
      ) : (
        <ConfigurationDiff
          connectionId={connectionId}
          stack={stack}
          left={left.data.revision}
          right={right.data.revision}
        />
      )}
    </section>
  )
}

interface FilesDiffProps {
  readonly left: StackSource
  readonly right: StackSource
  readonly names: readonly [string, string]
}

const changeLabels = { same: 'same', changed: 'changed', added: 'added', removed: 'removed' } as const

function FilesDiff({ left, right, names }: FilesDiffProps) {
  const pairs = pairFiles(left, right)
  const [selectedPath, setSelectedPath] = useState<string | null>(null)
  const selectedPair = pairs.find((each) => each.path === selectedPath) ?? pairs[0]
  if (selectedPair === undefined) return null
  return (
    <>
      {pairs.length > 1 && (
        <div className={classes.files} role="group" aria-label="Files">
          {pairs.map((pair) => (
            <Button
              key={pair.path}
              size="xs"
              variant={pair === selectedPair ? 'light' : 'subtle'}
              aria-pressed={pair === selectedPair}
              onClick={() => setSelectedPath(pair.path)}
            >
              {pair.path} · {changeLabels[pair.change]}
            </Button>
          ))}
        </div>
      )}
      <div className={classes.sides}>
        <Suspense fallback={<LoadingRows label="Opening the comparison" />}>
          <SideBySide
            left={selectedPair.left}
            right={selectedPair.right}
            leftLabel={`${selectedPair.path} of ${names[0]}`}
            rightLabel={`${selectedPair.path} of ${names[1]}`}
          />
        </Suspense>
      </div>
    </>
  )
}

export interface FilePair {
  readonly path: string
  /** Empty if the file does not exist in that revision. */
  readonly left: string
  readonly right: string
  readonly change: 'same' | 'changed' | 'added' | 'removed'
}

/**
 * Pairs the files of two revisions by path. Changed files are sorted before unchanged files. Within each of
 * these groups, Compose files come first.
 */
export function pairFiles(left: StackSource, right: StackSource): readonly FilePair[] {
  const paths = [...new Set([...right.compose, ...left.compose, ...pathsOf(right), ...pathsOf(left)])]
  const pairs = paths.map((path) => {
    const a = textOf(left, path)
    const b = textOf(right, path)
    const change = a === null ? 'added' : b === null ? 'removed' : a === b ? 'same' : 'changed'
    return { path, left: a ?? '', right: b ?? '', change } as const
  })
  return [
    ...pairs.filter((each) => each.change !== 'same'),
    ...pairs.filter((each) => each.change === 'same'),
  ]
}

const pathsOf = (source: StackSource): readonly string[] => source.files.map((file) => file.path)
const textOf = (source: StackSource, path: string): string | null =>
  source.files.find((file) => file.path === path)?.text ?? null

// Shows a field diff for each service or other resource that differs between two revisions.

interface ConfigurationDiffProps {
  readonly connectionId: string
  readonly stack: string
  readonly left: StackRevision
  readonly right: StackRevision
}

function ConfigurationDiff({ connectionId, stack, left, right }: ConfigurationDiffProps) {
  const client = useClient()
  const { data, error } = useQuery({
    queryKey: ['c', connectionId, 'comparedRevisions', stack, left.id, right.id],
    queryFn: ({ signal }) =>
      client.stacks.compare({ connectionId, stack, left: left.id, right: right.id }, { signal }),
    staleTime: Infinity,
    retry: false,
  })
  if (error !== null) return <LoadError error={error} />
  if (data === undefined) return <LoadingRows label="Comparing configurations" />
  if (data.unread.length > 0)
    return (
      <p className={classes.none}>
        The variables of revision {data.unread.join(' and ')} are no longer available, so only the files can
        be compared.
      </p>
    )
  const items = withoutBuildFields({ stack, items: data.items, code: right }, describeBuild(left)).map(
    (item): PlanItem =>
      item.verb === 'update' && item.fields.length === 0 ? { ...item, verb: 'leave' } : item,
  )
  const ordered = kindHeadings.flatMap(([kind]) => items.filter((item) => item.kind === kind))
  const changedItems = ordered.filter((item) => item.verb !== 'leave')
  const unchangedItems = ordered.filter((item) => item.verb === 'leave')
  const headings = [`Revision ${left.number}`, `Revision ${right.number}`] as const
  return (
    <div className={classes.things}>
      {changedItems.length === 0 && (
        <p className={classes.none}>Both revisions have the same configuration.</p>
      )}
      {changedItems.map((item) => (
        <Panel
          key={`${item.kind} ${item.name}`}
          title={item.name}
          count={describeDifference(item, headings)}
          flush
        >
          <FieldDiff item={item} headings={headings} />
        </Panel>
      ))}
      {unchangedItems.length > 0 && (
        <p className={typography.note}>
          Unchanged: {unchangedItems.map((item) => `${item.kind} ${nameInFile(stack, item.name)}`).join(', ')}
          .
        </p>
      )}
    </div>
  )
}

function describeDifference(
  { verb, fields, fieldCount, kind }: PlanItem,
  headings: readonly [string, string],
): string {
  const prefix = kind === 'service' ? '' : `${kind} · `
  if (verb === 'create') return `${prefix}only in ${headings[1].toLowerCase()}`
  if (verb === 'remove') return `${prefix}only in ${headings[0].toLowerCase()}`
  return `${prefix}${fields.length} of ${formatPlural(fieldCount, 'field')} differ`
}
