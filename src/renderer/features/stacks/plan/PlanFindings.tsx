// Lists a plan's errors, warnings and notes, each with a suggested fix and its location in the files.
import { Button } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useMemo } from 'react'
import { getFindingTone, sortWorstFirst } from '#shared/compose/planSummary.ts'
import { Fixes } from '#ui/notice/Fixes.tsx'
import type { ComposeLocation, FileChoices, PlanFinding } from '#shared/model/swarm/stack.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import typography from '#ui/typography.module.css'
import { ActionButton } from '../../actions/ActionButton.tsx'
import { openCreate } from '../../secrets/openDialogs.tsx'
import { RenameInFileButton, type EditableFiles } from './RenameInFileButton.tsx'
import { EditServiceButton } from './EditServiceButton.tsx'
import { FileConflictButtons } from './FileConflictButtons.tsx'
import { setDnsrr } from '#shared/compose/setDnsrr.ts'
import classes from './Plan.module.css'

export interface PlanFindingsProps {
  readonly title: string
  readonly findings: readonly PlanFinding[]
  /** Opens the editor at a problem's location. Omit this prop if the files cannot be edited. */
  readonly onShow?: ((place: ComposeLocation) => void) | undefined
  readonly files?: EditableFiles | undefined
  readonly stack?: string
  readonly onFileChoices?: (choices: FileChoices) => void
}

const severityLabels = { error: 'Error', warning: 'Warning', note: 'Note' } as const

export function PlanFindings({
  title,
  findings,
  onShow,
  files,
  stack = '',
  onFileChoices,
}: PlanFindingsProps) {
  if (findings.length === 0) return null
  return (
    <Panel title={title} count={findings.length} flush>
      <ul className={classes.findings}>
        {sortWorstFirst(findings).map((finding, index) => (
          <li key={index} data-code={finding.code} data-severity={finding.severity}>
            <StatusGlyph
              status={getFindingTone(finding)}
              size={14}
              label={severityLabels[finding.severity]}
              isStatic
            />
            <div className={classes.findingWords}>
              <p className={classes.findingTitle}>{finding.message}</p>
              {finding.hint !== '' && <p>{finding.hint}</p>}
              {finding.place !== null && (
                <p className={typography.faint}>
                  {finding.place.file}, line {finding.place.line}
                </p>
              )}
              {finding.edit !== undefined && finding.item !== null && files !== undefined && (
                <EditServiceButton
                  key={finding.message}
                  files={files}
                  stack={stack}
                  service={finding.item}
                  edit={finding.edit}
                />
              )}
              {finding.dnsrrServices !== undefined && files !== undefined && (
                <DnsrrButton files={files} services={finding.dnsrrServices} />
              )}
              {finding.conflicts !== undefined && onFileChoices !== undefined && (
                <FileConflictButtons {...finding.conflicts} onChoose={onFileChoices} />
              )}
              <Fixes fixes={finding.fixes} />
              {finding.newName !== undefined && files !== undefined && (
                <RenameInFileButton files={files} newName={finding.newName} />
              )}
            </div>
            <CreateMissingButton finding={finding} />
            {finding.newVolume !== undefined && (
              <ActionButton action={{ kind: 'volume.create', ...finding.newVolume }} size="xs">
                Create volume…
              </ActionButton>
            )}
            {finding.relocate !== undefined && (
              <ActionButton
                action={{
                  kind: 'volume.relocate',
                  volumes: findings.flatMap(({ relocate }) => relocate ?? []),
                  // The deploy saves the file. A new revision would conflict with the draft.
                  stackFile: false,
                }}
                size="xs"
              >
                Change location…
              </ActionButton>
            )}
            {finding.place !== null && onShow !== undefined && (
              <ShowButton place={finding.place} onShow={onShow} />
            )}
          </li>
        ))}
      </ul>
    </Panel>
  )
}

/** Opens a dialog to create an external secret or config that the stack needs. The plan then refreshes. */
function CreateMissingButton({ finding: { code, item } }: { readonly finding: PlanFinding }) {
  const connectionId = useClusterSelect(({ connection }) => connection.id)
  const queryClient = useQueryClient()
  const kind = code === 'plan.secretMissing' ? 'secret' : code === 'plan.configMissing' ? 'config' : null
  if (kind === null || item === null) return null
  const onCreated = () =>
    void queryClient.invalidateQueries({
      queryKey: keys.connection(connectionId),
      predicate: ({ queryKey }) => queryKey.includes('plan'),
    })
  return (
    <Button
      variant="default"
      size="xs"
      aria-label={`Create ${kind} ${item}…`}
      onClick={() => openCreate(connectionId, kind, { name: item, onCreated })}
    >
      Create {kind}…
    </Button>
  )
}

function DnsrrButton({
  files,
  services,
}: {
  readonly files: EditableFiles
  readonly services: readonly string[]
}) {
  const edited = useMemo(() => setDnsrr(files.source, services), [files.source, services])
  if (edited === null || services.length === 0) return null
  return (
    <Button variant="default" size="xs" onClick={() => files.onChange(edited)}>
      Switch to DNS round robin
    </Button>
  )
}

interface ShowButtonProps {
  readonly place: ComposeLocation
  readonly onShow: (place: ComposeLocation) => void
}

function ShowButton({ place, onShow }: ShowButtonProps) {
  return (
    <Button
      variant="default"
      size="xs"
      aria-label={`Show in file: ${place.file}, line ${place.line}`}
      onClick={() => onShow(place)}
    >
      Show in file
    </Button>
  )
}
