// Shows the detected build settings as editable fields, next to the Dockerfile generated from them.
import { Button, NumberInput, Select, Switch, TextInput } from '@mantine/core'
import { findBuildSecrets, findStages, defaultStage } from '#shared/apps/parseDockerfile.ts'
import { useId } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { appType, type AppPlan } from '#shared/model/apps/app.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import type { FieldErrors } from '#ui/form/validation.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { useSecretStorageNote } from '../../connections/secretStorageNote.ts'
import { CodeEditor } from '../../codeEditor/CodeEditor.tsx'
import { typeNames } from '../appDisplay.ts'
import classes from './NewApp.module.css'
import type { Edits, SaveDockerfileOption } from './newAppForm.ts'
import { VariablesEditor } from './VariablesEditor.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { ValueInput } from '#ui/form/ValueInput.tsx'

export interface DetectedSettingsPanelProps {
  readonly plan: AppPlan
  readonly saving: SaveDockerfileOption | null
  /** The error from generating the Dockerfile, if any. */
  readonly planError: AppErrorData | null
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly onChange: (changes: Partial<Edits>) => void
}

export function DetectedSettingsPanel({
  plan,
  saving,
  planError,
  edits,
  errors,
  onChange,
}: DetectedSettingsPanelProps) {
  const keyboardHintId = useId()
  const isEdited = edits.dockerfile !== undefined
  const storageNote = useSecretStorageNote()
  const dockerfile = edits.dockerfile ?? plan.dockerfile
  const buildSecrets = findBuildSecrets(dockerfile)
  const stages = plan.type === 'dockerfile' ? findStages(dockerfile) : []
  const supports = (field: AppPlan['takes'][number]): boolean => plan.takes.includes(field)
  const errorFor = (field: string): string | undefined =>
    planError?.field === field ? planError.message : errors[field]
  return (
    <Panel
      title={plan.title}
      count={`from ${plan.because}`}
      action={
        saving !== null && (
          <DisabledReason reason={saving.disabledReason}>
            <Switch
              label="Save Dockerfile to the repository"
              labelPosition="left"
              checked={saving.disabledReason === null && edits.saveDockerfile === true}
              onChange={(event) => onChange({ saveDockerfile: event.currentTarget.checked })}
            />
          </DisabledReason>
        )
      }
      flush
    >
      <div className={classes.detected}>
        <div className={classes.fields}>
          <div className={classes.pair}>
            <Select
              label="Type"
              data={appType.options.map((value) => ({ value, label: typeNames[value] }))}
              value={edits.type ?? plan.type}
              // The version, port and commands depend on the app type, so changing the type resets them.
              onChange={(type) =>
                onChange({
                  type: appType.parse(type),
                  version: undefined,
                  port: undefined,
                  build: undefined,
                  start: undefined,
                })
              }
              error={errorFor('type')}
              disabled={isEdited}
              allowDeselect={false}
            />
            {supports('version') && (
              <TextInput
                {...monoText}
                label={`${typeNames[plan.type]} version`}
                value={edits.version ?? plan.version}
                onChange={(event) => onChange({ version: event.currentTarget.value })}
                error={errorFor('version')}
                disabled={isEdited}
              />
            )}
            <NumberInput
              label="Port"
              value={edits.port ?? plan.port}
              onChange={(port) => onChange({ port })}
              error={errorFor('port')}
              min={1}
              max={65_535}
              allowDecimal={false}
              hideControls
            />
          </div>
          {stages.length > 1 && stages.some((name) => name !== '') && (
            <Select
              label="Stage"
              description="The Dockerfile stage to build (the build target)."
              data={[
                { value: '', label: `${stages.at(-1) || 'unnamed'} (last)` },
                ...stages.slice(0, -1).filter((name) => name !== ''),
              ]}
              value={edits.target ?? defaultStage(stages)}
              onChange={(target) => onChange({ target: target ?? '' })}
              error={errorFor('target')}
              allowDeselect={false}
            />
          )}
          {supports('build') && (
            <TextInput
              {...monoText}
              label="Build"
              placeholder="nothing to build"
              value={edits.build ?? plan.build}
              onChange={(event) => onChange({ build: event.currentTarget.value })}
              error={errorFor('build')}
              disabled={isEdited}
            />
          )}
          {supports('start') && (
            <TextInput
              {...monoText}
              label="Start"
              value={edits.start ?? plan.start}
              onChange={(event) => onChange({ start: event.currentTarget.value })}
              error={errorFor('start')}
              disabled={isEdited}
            />
          )}
          {planError !== null && errorFor(planError.field ?? '') === undefined && (
            <ErrorNotice error={planError} />
          )}
          <VariablesEditor plan={plan} edits={edits} errors={errors} onChange={onChange} />
          {buildSecrets.length > 0 && (
            <div className={classes.variables} role="group" aria-label="Build secrets">
              <h3>
                Build secrets{' '}
                <span className={classes.faint}>
                  used by the Dockerfile, not stored in the image. {storageNote}
                </span>
              </h3>
              {buildSecrets.map((name) => (
                <div key={name} className={classes.variable}>
                  <code title={name}>{name}</code>
                  <ValueInput
                    isSecret
                    aria-label={`Build secret ${name}`}
                    value={edits.buildSecrets?.[name] ?? ''}
                    onChange={(event) =>
                      onChange({ buildSecrets: { ...edits.buildSecrets, [name]: event.currentTarget.value } })
                    }
                    autoComplete="new-password"
                  />
                </div>
              ))}
            </div>
          )}
        </div>
        <div className={classes.file}>
          <div className={classes.fileHead}>
            <code>Dockerfile</code>
            {isEdited ? (
              <>
                <span>edited manually, so the fields are disabled</span>
                <Button
                  size="compact-xs"
                  variant="subtle"
                  onClick={() => onChange({ dockerfile: undefined })}
                >
                  Discard edits
                </Button>
              </>
            ) : (
              <span>
                {plan.type === 'dockerfile' ? 'from the repository' : 'generated from the fields'}, editable
              </span>
            )}
            <span id={keyboardHintId} className={classes.leave}>
              To exit, press “Esc” then “Tab”
            </span>
          </div>
          <div className={classes.code}>
            <div>
              <CodeEditor
                path="Dockerfile"
                text={edits.dockerfile ?? plan.dockerfile}
                onChange={(_, dockerfile) =>
                  onChange({ dockerfile: dockerfile === plan.dockerfile ? undefined : dockerfile })
                }
                label="Dockerfile"
                describedBy={keyboardHintId}
              />
            </div>
          </div>
        </div>
      </div>
    </Panel>
  )
}
