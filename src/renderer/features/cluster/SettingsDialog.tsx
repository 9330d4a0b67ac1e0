// Edits the swarm settings. The action includes the original values, so that the main process can tell which
// settings the user changed and apply only those.
import { ActionIcon, Textarea, TextInput, NumberInput, Select } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import { useState } from 'react'
import type { SwarmSettings } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { AddButton } from '#ui/AddButton.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './Cluster.module.css'
import {
  emptyCa,
  type CaForm,
  changedSettings,
  lifetimeUnits,
  readSettings,
  rebaseSettings,
  settingsFormOf,
} from './settingsForm.ts'

export interface SettingsDialogProps {
  readonly connectionId: string
  readonly from: SwarmSettings
  readonly control: DialogControl
}

export function SettingsDialog({ connectionId, from: initial, control }: SettingsDialogProps) {
  const client = useClient()
  const [from, setFrom] = useState(initial)
  const form = useFormState({
    initial: settingsFormOf(initial),
    validate: (values) => readSettings(values, from),
  })
  const { data: edited, errors } = form

  /** Reapplies the user's edits to the latest settings. */
  const reload = async () => {
    // Do not reload while the form is invalid, because the user's edits could not be reapplied.
    if (edited === undefined) return
    const { settings: latest } = await client.swarm.details({ connectionId })
    form.set(settingsFormOf(rebaseSettings(edited, from, latest)))
    setFrom(latest)
  }
  const renderNumberField = (
    field: 'taskHistory' | 'heartbeatSeconds' | 'snapshotInterval' | 'keepOldSnapshots',
    label: string,
    unit: string,
    description: string,
  ) => (
    <NumberInput
      label={label}
      description={description}
      {...form.field(field)}
      suffix={unit}
      thousandSeparator=","
      clampBehavior="none"
      {...(field === 'snapshotInterval' ? { 'data-autofocus': true } : {})}
    />
  )
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={{ kind: 'swarm.settings', settings: edited ?? from, from }}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm="Change settings"
      isReady={changedSettings(edited ?? from, from).length > 0}
      onRecheck={() => void reload().catch(notifyError)}
    >
      <div className={classes.twoColumns}>
        {renderNumberField(
          'snapshotInterval',
          'Snapshot interval',
          ' entries',
          'The number of log entries between two Raft snapshots.',
        )}
        {renderNumberField(
          'keepOldSnapshots',
          'Old snapshots to keep',
          '',
          'The latest snapshot is always kept and does not count toward this number.',
        )}
        {renderNumberField(
          'heartbeatSeconds',
          'Dispatcher heartbeat',
          ' s',
          'How often nodes report to the managers.',
        )}
        {renderNumberField(
          'taskHistory',
          'Stopped tasks to keep',
          ' per slot',
          'Preserves the logs and errors of stopped tasks. Use -1 to keep all.',
        )}
      </div>
      <div className={classes.lifetime}>
        <NumberInput
          label="Node certificate lifetime"
          description="Must be at least one hour. Nodes renew their certificates automatically halfway through this lifetime."
          {...form.field('certificateLife')}
          error={errors['certificateSeconds']}
          thousandSeparator=","
          clampBehavior="none"
        />
        <Select aria-label="Certificate lifetime unit" data={lifetimeUnits} {...form.select('lifeUnit')} />
      </div>
      <ExternalCas
        cas={form.values.externalCas}
        errors={errors}
        onChange={(externalCas) => form.set({ externalCas })}
      />
    </DraftActionForm>
  )
}

// If external CAs are configured, they sign the node certificates. Otherwise, the swarm's built-in CA does.

interface ExternalCasProps {
  readonly cas: readonly CaForm[]
  readonly errors: FieldErrors
  readonly onChange: (cas: readonly CaForm[]) => void
}

const MAX_EXTERNAL_CAS = 16

function ExternalCas({ cas, errors, onChange }: ExternalCasProps) {
  const replace = (index: number, patch: Partial<CaForm>) =>
    onChange(cas.map((each, position) => (position === index ? { ...each, ...patch } : each)))
  return (
    <fieldset className={classes.group}>
      <legend>External CAs</legend>
      {cas.length === 0 && (
        <p className={classes.note}>None. The managers sign certificates with the swarm's built-in CA.</p>
      )}
      {cas.map((ca, index) => (
        <div key={ca.key} className={classes.ca}>
          <TextInput
            label={`Address of CA ${index + 1}`}
            placeholder="https://ca.example.com/sign"
            value={ca.url}
            onChange={(event) => replace(index, { url: event.currentTarget.value })}
            error={errors[`externalCas.${index}.url`]}
            {...monoText}
          />
          <ActionIcon
            aria-label={`Remove CA ${index + 1}`}
            className={classes.caRemove ?? ''}
            onClick={() => onChange(cas.filter((_, position) => position !== index))}
          >
            <IconTrash size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
          <Textarea
            label={`Certificate of CA ${index + 1}`}
            description="This CA’s root certificate, in PEM format. Leave empty to use the swarm’s root certificate."
            placeholder="-----BEGIN CERTIFICATE-----"
            value={ca.caCert}
            onChange={(event) => replace(index, { caCert: event.currentTarget.value })}
            error={errors[`externalCas.${index}.caCert`]}
            classNames={{ input: classes.mono ?? '' }}
            className={classes.caCert ?? ''}
            rows={3}
            spellCheck={false}
          />
        </div>
      ))}
      <div>
        <AddButton
          size="xs"
          disabled={cas.length >= MAX_EXTERNAL_CAS}
          onAdd={() => onChange([...cas, emptyCa()])}
        >
          Add an external CA
        </AddButton>
      </div>
    </fieldset>
  )
}
