// The first step of the stack editor. It shows the code editor, the file list, validation problems and a diff.
// A Compose project opens with its services and decisions instead.
import { Button, Menu, TextInput } from '@mantine/core'
import {
  IconArrowsDiff,
  IconChevronDown,
  IconCode,
  IconListCheck,
  IconListDetails,
  IconWand,
} from '@tabler/icons-react'
import { useId, useRef, useState, type ReactNode } from 'react'
import {
  stackName,
  type AdaptChoices,
  type ComposeLocation,
  type StackSource,
} from '#shared/model/swarm/stack.ts'
import { BeforePanel } from './BeforePanel.tsx'
import { getProjectFolder, PROJECT_KEY } from '#shared/compose/projectRecord.ts'
import { address } from '#api/pageUrls.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatPlural, formatBytes } from '#ui/format.ts'
import { withoutOriginalPlace } from '../withoutOriginalPlace.ts'
import { AddressPanel } from '../domains/AddressPanel.tsx'
import { toDomainOptions } from '../../stackDrafts/domainValues.ts'
import { DriftNotice } from '../DriftNotice.tsx'
import { SideBySideDiff } from './SideBySideDiff.tsx'
import { TranslationPanel } from './TranslationPanel.tsx'
import type { TranslationState } from './useTranslation.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { replaceDraft } from '../../drafts/replaceDraft.tsx'
import { getOriginalSource, hasEdits } from '../../stackDrafts/translateDraft.ts'
import { CodeEditor, MAX_HIGHLIGHT_CHARS, type JumpTarget } from '../../codeEditor/CodeEditor.tsx'
import { CompareWithRunning } from './CompareWithRunning.tsx'
import { FilesPanel } from './FilesPanel.tsx'
import { findNextProblem, sortProblems } from './problemOrder.ts'
import { ProblemsPanel } from './ProblemsPanel.tsx'
import { findSourceFile, starterComposeFile, withText } from '../../codeEditor/sourceEdits.ts'
import { stackDraftKey, type StackDraft } from '../../stackDrafts/stackDraft.ts'
import type { StartingSource } from '../../stackDrafts/initialStackSource.ts'
import { useCompletionNames } from './useCompletionNames.ts'
import { useStackCheck } from './useStackCheck.ts'
import { KeepEnvCheckbox, ProfilesPanel, VariablesPanel } from './VariablesPanel.tsx'
import classes from './Editor.module.css'
import { useRoleBlock } from '../../actions/useDisabledReason.ts'
import { useStackScope } from '#api/useStackScope.ts'
import { isBuildFile } from '../../stackDrafts/isBuildFile.ts'
import { ServicesPanel } from './ServicesPanel.tsx'
import { UnusedFileNotice } from './UnusedFileNotice.tsx'

export interface EditStepProps {
  readonly connectionId: string
  /** Null for a new stack. */
  readonly stack: string | null
  readonly draft: StackDraft
  /** The original files that the draft is compared with. Null for a new stack or while loading. */
  readonly starting: StartingSource | null
  /** False if `draft` is the same as the deployed files. */
  readonly isChanged: boolean
  /** How the draft is stored. */
  readonly status: string
  readonly notice: ReactNode
  readonly translating: TranslationState
  /** False while a translated project shows its services and decisions. */
  readonly showsFiles: boolean
  readonly onShowFiles: (showsFiles: boolean) => void
  readonly jump: JumpTarget | null
  readonly onJump: (jump: JumpTarget) => void
  readonly onDraft: (draft: StackDraft) => void
  readonly onDiscard: () => void
  readonly onPlan: () => void
}

export function EditStep(props: EditStepProps) {
  const roleDisabledReason = useRoleBlock()
  const allowedStacks = useStackScope()
  const { connectionId, stack, draft, starting, isChanged, jump, onJump, onDraft, onDiscard, onPlan } = props
  const { showsFiles, onShowFiles } = props
  const { source, translation } = draft
  const { drafts } = useApi()
  const [selectedPath, setSelectedPath] = useState(source.compose[0] ?? '')
  const [handledJump, setHandledJump] = useState(jump)
  const [view, setView] = useState<'edit' | 'deployed' | 'original'>('edit')
  const isComparing = view === 'deployed'
  const showsPanel = translation !== undefined && !showsFiles
  const showsServices = showsPanel && view === 'edit'
  const folder = getProjectFolder(source)
  const [isNameTouched, setNameTouched] = useState(false)
  const hintId = useId()
  const nameInput = useRef<HTMLInputElement>(null)
  const { check, isCurrent, error } = useStackCheck(source)
  const names = useCompletionNames(check)
  if (jump !== handledJump) {
    setHandledJump(jump)
    if (jump !== null) setSelectedPath(jump.file)
    setView('edit')
  }
  const file =
    findSourceFile(source, selectedPath) ?? findSourceFile(source, source.compose[0] ?? '') ?? source.files[0]
  const path = file?.path ?? ''
  const isReadOnly = isBuildFile(source, path)
  // The example file starts selected, so that pasting replaces it. With the user's own file, the name is next.
  const isExample = stack === null && file?.text === starterComposeFile
  // The check reports the translation's errors. The lines of its warnings are not those of the translated files.
  const translationProblems = (translation?.problems ?? []).flatMap((each) =>
    each.severity === 'error' ? [] : { ...each, place: null },
  )
  // Translating stack files a second time would lose their builds.
  const canTranslate =
    translation === undefined && !findSourceFile(source, source.compose[0] ?? '')?.text.includes(PROJECT_KEY)
  const problems = sortProblems(
    [...(check?.problems ?? []).map(withoutOriginalPlace), ...translationProblems],
    source,
  )
  const nameError = validateName(stack ?? draft.name, allowedStacks)
  const [domainError] = Object.values((draft.domains && toDomainOptions(draft.domains).errors) ?? {})
  const showLocation = (location: ComposeLocation) =>
    onJump({ file: location.file, line: location.line, column: location.column })
  const updateSource = (next: StackSource, pathToOpen?: string) => {
    onDraft({ ...draft, source: next })
    if (pathToOpen !== undefined) setSelectedPath(pathToOpen)
  }
  const plan = () => {
    setNameTouched(true)
    if (nameError !== null) nameInput.current?.focus()
    else if (domainError === undefined) onPlan()
  }
  const translate = () => {
    onShowFiles(false)
    props.translating.start()
  }
  const choose = (choices: AdaptChoices) =>
    translation && onDraft({ ...draft, translation: { ...translation, choices } })
  const togglePanel = () => {
    onShowFiles(!showsFiles)
    setView('edit')
  }
  const revertTranslation = () => {
    const next = { ...draft, source: getOriginalSource(draft), translation: undefined }
    setView('edit')
    if (hasEdits(draft)) replaceDraft(drafts.open(stackDraftKey(connectionId, stack)), next)
    else onDraft(next)
  }
  const goToNextProblem = (line: number, column: number, back: boolean) => {
    const next = findNextProblem(problems, source, { file: path, line, column }, back)
    if (next?.place !== null && next?.place !== undefined) showLocation(next.place)
  }
  const variablePanels = (
    <>
      <ProfilesPanel source={source} profiles={check?.profiles ?? []} onChange={updateSource} />
      <VariablesPanel
        source={source}
        variables={check?.variables ?? []}
        missing={translation?.keptEnv?.missing}
        onChange={updateSource}
      >
        <KeepEnvCheckbox draft={draft} onDraft={onDraft} />
      </VariablesPanel>
    </>
  )
  const newTitle = translation === undefined ? 'New stack' : 'New project'
  const ToggleIcon = translation === undefined ? IconWand : showsFiles ? IconListDetails : IconCode
  return (
    <>
      <DetailHeader
        crumb={
          stack === null
            ? { label: 'Stacks', to: address.stacks(connectionId) }
            : { label: stack, to: address.stack(connectionId, stack) }
        }
        title={
          draft.project
            ? `Convert ${draft.project.name}`
            : stack === null
              ? newTitle
              : showsFiles
                ? 'Files'
                : 'Choices'
        }
        note={describeDraft(props)}
        actions={
          <>
            {stack === null && (
              <TextInput
                className={classes.name ?? ''}
                ref={nameInput}
                autoFocus={!isExample}
                aria-label="Stack name"
                placeholder="Name"
                value={draft.name}
                onChange={(event) => onDraft({ ...draft, name: event.currentTarget.value })}
                onBlur={() => setNameTouched(true)}
                onKeyDown={({ key }) => {
                  if (key === 'Enter' && roleDisabledReason === null) plan()
                }}
                error={isNameTouched && nameError !== null ? true : null}
                autoComplete="off"
                spellCheck={false}
              />
            )}
            {starting !== null && showsFiles && (
              <Button
                variant="default"
                aria-pressed={isComparing}
                leftSection={<IconArrowsDiff size={15} stroke={1.6} aria-hidden />}
                onClick={() => setView(isComparing ? 'edit' : 'deployed')}
              >
                {isComparing ? 'Edit' : 'Compare'}
              </Button>
            )}
            {(canTranslate || translation !== undefined) && (
              <Button
                variant="default"
                loading={translation === undefined && props.translating.isPending}
                leftSection={<ToggleIcon size={15} stroke={1.6} aria-hidden />}
                onClick={translation === undefined ? translate : togglePanel}
              >
                {translation === undefined ? 'Translate' : showsFiles ? 'Show services' : 'Show files'}
              </Button>
            )}
            {isChanged && <DiscardMenu isNew={stack === null} onDiscard={onDiscard} />}
            <DisabledReason
              reason={
                roleDisabledReason ??
                (isNameTouched || stack !== null ? (nameError ?? domainError ?? null) : null)
              }
            >
              <Button leftSection={<IconListCheck size={15} stroke={1.6} aria-hidden />} onClick={plan}>
                Review and deploy
              </Button>
            </DisabledReason>
          </>
        }
      />
      {props.notice}
      {draft.unread?.[0] !== undefined &&
        check?.problems.some(({ severity }) => severity === 'error') !== false && (
          <div className={classes.banner} role="status">
            <span>
              Swarmdeck could not read {draft.unread.join(', ')} on {draft.project?.hostname}. Add the content
              here.
            </span>
          </div>
        )}
      {canTranslate && check !== null && (!check.fitsSwarm || draft.project !== undefined) && (
        <div className={classes.banner} role="status">
          <span>These files were written for a single host. Some settings do not work in Swarm.</span>
          <Button size="xs" variant="default" onClick={translate}>
            Translate for Swarm
          </Button>
        </div>
      )}
      {folder !== undefined && showsFiles && (
        <div className={classes.banner} role="status">
          <span>
            The next deploy from the folder undoes your edits to these files. To keep a change, make it in{' '}
            {folder}.
          </span>
        </div>
      )}
      <UnusedFileNotice
        source={source}
        deployed={translation === undefined ? starting?.source : getOriginalSource(draft)}
        onChange={updateSource}
      />
      {starting !== null && starting.notes.length > 0 && !isChanged && (
        <div className={classes.banner} role="status">
          {starting.unavailable === undefined ? (
            <details>
              <summary>
                Generated from the running stack, with {formatPlural(starting.notes.length, 'note')}
              </summary>
              {starting.notes.map((note) => (
                <p key={note}>{note}</p>
              ))}
            </details>
          ) : (
            <span>{starting.notes.join(' ')}</span>
          )}
        </div>
      )}
      {stack !== null && <DriftNotice connectionId={connectionId} stack={stack} />}
      <div className={classes.bench} data-adapting={showsPanel || undefined}>
        {!showsPanel && (
          <div className={classes.sides}>
            <FilesPanel
              source={source}
              open={path}
              problems={problems}
              missing={check?.missingFiles ?? []}
              onOpen={setSelectedPath}
              onChange={updateSource}
            />
            {variablePanels}
          </div>
        )}
        <div className={classes.center}>
          {showsServices ? (
            <div className={classes.overview}>
              <ServicesPanel source={source} services={check?.services} />
              {!starting?.revision && !draft.project && (
                <AddressPanel
                  services={check?.services ?? []}
                  values={draft.domains}
                  onChange={(domains) => onDraft({ ...draft, domains })}
                />
              )}
              <BeforePanel translation={translation} onChoices={choose} />
              {variablePanels}
            </div>
          ) : (
            <div className={classes.code}>
              {isComparing && starting !== null && stack !== null ? (
                <CompareWithRunning
                  connectionId={connectionId}
                  stack={stack}
                  source={source}
                  starting={starting}
                  path={path}
                />
              ) : view === 'original' && translation !== undefined ? (
                <SideBySideDiff
                  left={findSourceFile(getOriginalSource(draft), path)?.text ?? ''}
                  right={file?.text ?? ''}
                  leftLabel={`${path} as written`}
                  rightLabel={`${path} for Swarm`}
                />
              ) : file === undefined || file.encoding === 'base64' ? (
                <p className={classes.noText}>
                  {path} is a binary file and cannot be shown. It will be deployed unchanged.
                </p>
              ) : (
                <CodeEditor
                  path={path}
                  text={file.text}
                  onChange={(filePath, text) =>
                    onDraft({ ...draft, source: withText(source, filePath, text) })
                  }
                  onSave={plan}
                  onNextProblem={goToNextProblem}
                  problems={problems}
                  names={names}
                  jump={jump}
                  label={path}
                  describedBy={hintId}
                  startsSelected={isExample}
                  key={String(isReadOnly)}
                  readOnly={isReadOnly}
                />
              )}
            </div>
          )}
          <p className={classes.codeFoot} id={hintId} hidden={showsPanel}>
            {isReadOnly && <b>Read-only: the build reads this file from {folder ?? 'the repository'}. </b>}
            {file !== undefined && file.text.length > MAX_HIGHLIGHT_CHARS && (
              <b>
                Large file ({formatBytes(file.text.length)}): highlighting and autocomplete are off to keep
                typing responsive.{' '}
              </b>
            )}
            Ctrl+Space to autocomplete · Ctrl+F to find · Ctrl+S to plan · Tab to indent · Esc, then Tab to
            leave the editor
          </p>
          {error !== null && (
            <div className={classes.notice}>
              <ErrorNotice title="The files could not be checked." error={error} />
            </div>
          )}
          <ProblemsPanel problems={problems} isCurrent={isCurrent && error === null} onShow={showLocation} />
        </div>
        {showsPanel && (
          <TranslationPanel
            translation={translation}
            isComparing={view === 'original'}
            onChoices={choose}
            onCompare={() => {
              setView(view === 'original' ? 'edit' : 'original')
              setSelectedPath(source.compose[0] ?? '')
            }}
            onRevert={revertTranslation}
          />
        )}
      </div>
    </>
  )
}

function validateName(name: string, allowedStacks: readonly string[] | null): string | null {
  if (allowedStacks?.includes(name.trim()) === false)
    return `Your token is limited to these stacks: ${allowedStacks.join(', ')}.`
  const parsed = stackName.safeParse(name)
  return parsed.success ? null : (parsed.error.issues[0]?.message ?? 'Enter a name.')
}

function describeDraft({ starting, isChanged, status }: EditStepProps): string {
  const changed = isChanged && starting !== null ? 'changed, not deployed' : ''
  const from =
    starting === null
      ? ''
      : starting.revision === null
        ? 'generated from the running stack'
        : `revision ${starting.revision.number}`
  return [from, changed, status].filter((each) => each !== '').join(' · ')
}

interface DiscardMenuProps {
  readonly isNew: boolean
  readonly onDiscard: () => void
}

function DiscardMenu({ isNew, onDiscard }: DiscardMenuProps) {
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button variant="default" rightSection={<IconChevronDown size={13} stroke={1.8} aria-hidden />}>
          Draft
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item color="red" onClick={onDiscard}>
          {isNew ? 'Discard and start over' : 'Discard changes'}
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
