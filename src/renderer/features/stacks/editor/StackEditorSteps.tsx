// Switches between the edit, plan and deploy steps. The step is stored in the URL so that the Back button works.
// The editor stays mounted during the other steps to preserve its undo history and cursor position.
import { Button } from '@mantine/core'
import { IconCode } from '@tabler/icons-react'
import { useState, type ReactNode } from 'react'
import { useNavigate, useSearchParams } from 'react-router'
import {
  stackName,
  type ComposeLocation,
  type StackSource,
  type StorageChoices,
} from '#shared/model/swarm/stack.ts'
import type { ChoiceFix } from '#shared/fix.ts'
import { getProjectFolder, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useOperations } from '#api/clusterHooks.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { DeployProgress } from '../plan/DeployProgress.tsx'
import { PlanStep } from '../plan/PlanStep.tsx'
import type { JumpTarget } from '../../codeEditor/CodeEditor.tsx'
import { findSourceFile } from '../../codeEditor/sourceEdits.ts'
import { EditStep, type EditStepProps } from './EditStep.tsx'
import { KeepEnvCheckbox } from './VariablesPanel.tsx'
import { useTranslation } from './useTranslation.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { readOrigin } from '../../stackDrafts/readOrigin.ts'
import { hasEdits } from '../../stackDrafts/translateDraft.ts'
import classes from './Editor.module.css'

export interface StackEditorStepsProps extends Omit<
  EditStepProps,
  'translating' | 'showsFiles' | 'onShowFiles' | 'jump' | 'onJump' | 'onPlan'
> {
  /** Why the draft cannot be deployed. */
  readonly blockedReason: string | null
  /** Called with the ID of the operation that deploys the draft. */
  readonly onDeploy: (operation: string) => void
}

export function StackEditorSteps({ blockedReason, onDeploy, ...props }: StackEditorStepsProps) {
  const { connectionId, stack, draft, onDraft } = props
  const client = useClient()
  const translating = useTranslation(connectionId, draft, onDraft)
  const notice = (
    <>
      {props.notice}
      {translating.error !== null && (
        <div className={classes.attention}>
          <ErrorNotice
            title="The files could not be translated."
            error={translating.error}
            onRetry={translating.start}
          />
        </div>
      )}
    </>
  )
  const [search, setSearch] = useSearchParams()
  const navigate = useNavigate()
  const operations = useOperations()
  const [jump, setJump] = useState<JumpTarget | null>(null)
  const [showsFiles, setShowsFiles] = useState(draft.unread?.[0] !== undefined)
  const [storageNodes, setStorageNodes] = useState<StorageChoices>({})
  const name = stack ?? draft.name.trim()
  const step = search.get('step')
  const operationId = search.get('operation')
  // For a new stack, always put a step in the URL. Without one, the URL redirects to the Deploy page.
  const goTo = (next: Readonly<Record<string, string>>) =>
    setSearch(stack === null ? { step: 'edit', ...next } : next)
  const showFiles = (target?: JumpTarget) => {
    if (target) setJump(target)
    setShowsFiles(true)
    if (step !== null && step !== 'edit') goTo({})
  }
  const showLocation = ({ file, line, column }: ComposeLocation) => showFiles({ file, line, column })
  const origin = readProjectRecord(draft.source)?.origin
  const canChoose =
    draft.translation !== undefined || (stack !== null && /^(?:folder|git)$/.test(origin ?? ''))
  const showChoices = () => {
    setShowsFiles(false)
    goTo(draft.translation === undefined ? { files: 'project' } : {})
  }
  const choose = async ({ id, way, text }: ChoiceFix) => {
    const request = { connectionId, stack: name, draft, showsChoices: true }
    const { source, translation } = (draft.translation ? draft : await readOrigin(client, request)) ?? draft
    if (translation === undefined) return
    const choices = { ...translation.choices, [id]: { way, ...(text && { text }) } }
    onDraft({ ...draft, source, translation: { ...translation, choices } })
  }
  // A plan hashes the folder's code, so it must also get the folder's other files.
  const readFolder = () =>
    void readOrigin(client, { connectionId, stack: name, draft }).then(
      (read) => read && onDraft({ ...draft, source: read.source, translation: read.translation }),
      notifyError,
    )
  const folder = getProjectFolder(draft.source)
  const isFromFolder = draft.translation && folder !== undefined && !hasEdits(draft)
  const baseFiles = folder === undefined ? [] : (draft.translation?.result ?? props.starting?.source)?.files
  const unedited = baseFiles?.filter(({ path, text }) => findSourceFile(draft.source, path)?.text !== text)
  const updateSource = (source: StackSource) => onDraft({ ...draft, source })
  const canPlan = stackName.safeParse(name).success
  const isPlanning = step === 'plan' && canPlan && !translating.isPending
  const isDeploying = step === 'deploy' && operationId !== null
  const operation = operations.find((each) => each.id === operationId) ?? null
  return (
    <>
      <div className={classes.step} hidden={isPlanning || isDeploying} data-fill>
        <EditStep
          {...props}
          notice={isPlanning ? null : notice}
          translating={translating}
          jump={jump}
          onJump={showFiles}
          showsFiles={showsFiles || draft.translation === undefined}
          onShowFiles={setShowsFiles}
          onPlan={() => goTo({ step: 'plan', ...(canChoose && !props.isChanged && { files: 'project' }) })}
        />
      </div>
      {isPlanning && (
        <PlanStep
          connectionId={connectionId}
          stack={name}
          planned={{ ...draft, unedited: unedited?.length ? unedited : undefined }}
          {...(draft.project && { confirmLabel: `Convert ${draft.project.name}` })}
          choices={{ prune: search.has('prune'), resolveImage: 'always' }}
          renderHead={(note) => (
            <StepHead
              connectionId={connectionId}
              stack={name}
              title="Plan"
              note={<PlanNote source={draft.source}>{note}</PlanNote>}
            >
              {canChoose && (
                <Button variant="default" onClick={showChoices}>
                  Change choices
                </Button>
              )}
              <Button
                variant="default"
                leftSection={<IconCode size={15} stroke={1.6} aria-hidden />}
                onClick={() => showFiles()}
              >
                Edit files
              </Button>
            </StepHead>
          )}
          notice={notice}
          options={<KeepEnvCheckbox draft={draft} onDraft={onDraft} />}
          blockedReason={blockedReason}
          onShow={showLocation}
          onSource={updateSource}
          onChoose={canChoose ? (fix) => void choose(fix).catch(notifyError) : undefined}
          onReadAgain={isFromFolder ? readFolder : undefined}
          storageNodes={storageNodes}
          onStorageNodes={setStorageNodes}
          onCancel={() =>
            stack !== null && draft.isUnedited ? void navigate(address.stack(connectionId, stack)) : goTo({})
          }
          onAccepted={(accepted) => {
            onDeploy(accepted.id)
            setStorageNodes({})
            const query = new URLSearchParams({ step: 'deploy', operation: accepted.id })
            void navigate(`${address.editStack(connectionId, name)}?${query.toString()}`, { replace: true })
          }}
        />
      )}
      {isDeploying && (
        <DetailPage
          head={<StepHead connectionId={connectionId} stack={name} title="Deploy" note={undefined} />}
        >
          <DeployProgress
            connectionId={connectionId}
            stack={name}
            operation={operation}
            files={{
              source: draft.source,
              onChange: (source) => {
                updateSource(source)
                goTo({ step: 'plan' })
              },
            }}
            onEdit={() => showFiles()}
            onPlanAgain={() =>
              operation?.action.kind === 'stack.restore'
                ? void navigate(address.restoreStack(connectionId, name, operation.action.revision))
                : goTo({ step: 'plan', files: 'project' })
            }
          />
        </DetailPage>
      )}
    </>
  )
}

interface StepHeadProps {
  readonly connectionId: string
  readonly stack: string
  readonly title: string
  readonly note: ReactNode
  readonly children?: ReactNode
}

function StepHead({ connectionId, stack, title, note, children }: StepHeadProps) {
  const stackExists = useClusterSelect(({ services }) => services.some((service) => service.stack === stack))
  return (
    <DetailHeader
      crumb={
        stackExists
          ? { label: stack, to: address.stack(connectionId, stack) }
          : { label: 'Stacks', to: address.stacks(connectionId) }
      }
      title={stackExists ? title : `${title}: ${stack}`}
      note={note}
      actions={children}
    />
  )
}

function PlanNote({ source, children }: { readonly source: StackSource; readonly children: ReactNode }) {
  return (
    <>
      {source.compose.join(' + ')}
      {children !== undefined && <> {children}</>}
    </>
  )
}
