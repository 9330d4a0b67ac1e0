// A new app's runtime settings: name, replicas, memory, health check, networks and volumes.
import { ActionIcon, NumberInput, Switch, TextInput } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import { useCluster } from '#api/clusterHooks.ts'
import { defaultReplicas } from '#shared/apps/newAppDefaults.ts'
import type { AppPlan } from '#shared/model/apps/app.ts'
import { AddButton } from '#ui/AddButton.tsx'
import type { FieldErrors } from '#ui/form/validation.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { NetworksField } from '../NetworksField.tsx'
import classes from './NewApp.module.css'
import { getVolumes, type Edits } from './newAppForm.ts'
import { monoText } from '#ui/form/inputProps.ts'
import { ValueInput } from '#ui/form/ValueInput.tsx'

export interface RuntimePanelProps {
  readonly plan: Pick<AppPlan, 'data'>
  readonly name: string
  readonly edits: Edits
  readonly errors: FieldErrors
  /** False if the source folder is not a Git repository. */
  readonly hasCommits: boolean
  readonly onChange: (changes: Partial<Edits>) => void
}

export function RuntimePanel({ plan, name, edits, errors, hasCommits, onChange }: RuntimePanelProps) {
  const { networks, services, nodes } = useCluster()
  const volumes = getVolumes(plan, edits, name)
  const setVolume = (index: number, changes: Partial<(typeof volumes)[number]>) =>
    onChange({
      volumes: volumes.map((each, position) => (position === index ? { ...each, ...changes } : each)),
    })
  return (
    <Panel title="Runtime">
      <div className={classes.fields}>
        <TextInput
          {...monoText}
          label="Name"
          value={name}
          onChange={(event) => onChange({ name: event.currentTarget.value })}
          error={name === '' ? undefined : errors['app']}
        />
        <div className={classes.pair}>
          <NumberInput
            label="Replicas"
            value={edits.replicas ?? defaultReplicas(nodes, volumes, plan.data)}
            onChange={(replicas) => onChange({ replicas })}
            error={errors['replicas']}
            min={0}
            allowDecimal={false}
          />
          <NumberInput
            label="Memory limit"
            placeholder="none"
            value={edits.memory ?? ''}
            onChange={(memory) => onChange({ memory })}
            error={errors['memoryLimit']}
            min={0}
            allowDecimal={false}
            rightSection={<span className={typography.small}>MiB</span>}
            rightSectionWidth={40}
          />
        </div>
        <TextInput
          {...monoText}
          label="Health check"
          placeholder={edits.healthCheck === undefined ? 'automatic, or a path like /healthz' : 'none'}
          value={edits.healthCheck ?? ''}
          onChange={(event) => onChange({ healthCheck: event.currentTarget.value })}
          error={errors['healthCheck']}
        />
        <ValueInput
          {...monoText}
          label="Pre-deploy command"
          placeholder="optional, such as npm run migrate"
          value={edits.before ?? ''}
          onChange={(event) => onChange({ before: event.currentTarget.value })}
          error={errors['before']}
        />
        <NetworksField
          app={name}
          value={edits.networks ?? []}
          onChange={(chosen) => onChange({ networks: chosen })}
          networks={networks}
          services={services}
          error={errors['networks']}
        />
        <div className={classes.variables} role="group" aria-label="Volumes">
          {volumes.length > 0 && <h3>Volumes</h3>}
          {volumes.map((volume, index) => (
            <div key={index} className={classes.variable} data-even>
              <TextInput
                {...monoText}
                aria-label={`Name of volume ${index + 1}`}
                value={volume.name}
                onChange={(event) => setVolume(index, { name: event.currentTarget.value })}
              />
              <TextInput
                {...monoText}
                aria-label={`Path of volume ${index + 1}`}
                placeholder="/data"
                value={volume.path}
                onChange={(event) => setVolume(index, { path: event.currentTarget.value })}
              />
              <ActionIcon
                aria-label={`Remove volume ${volume.name || index + 1}`}
                onClick={() => onChange({ volumes: volumes.filter((_, position) => position !== index) })}
              >
                <IconTrash size={15} stroke={1.6} aria-hidden />
              </ActionIcon>
            </div>
          ))}
          {plan.data !== undefined && volumes.length === 0 && (
            <StatusLabel status="warn">
              The app stores data in {plan.data.because}. Add a volume to keep the data.
            </StatusLabel>
          )}
          {errors['volumes'] !== undefined && <p className={classes.wrong}>{errors['volumes']}</p>}
          <div className={classes.row}>
            <AddButton
              size="xs"
              onAdd={() =>
                onChange({
                  volumes: [
                    ...volumes,
                    { name: `${name}-data${volumes.length === 0 ? '' : volumes.length + 1}`, path: '' },
                  ],
                })
              }
            >
              Add volume
            </AddButton>
          </div>
        </div>
        <Switch
          label="Deploy new commits automatically"
          description={
            hasCommits
              ? 'The repository is checked every minute while Swarmdeck is running (desktop app or server).'
              : 'This folder is not a Git repository. After you change its files, redeploy the app manually.'
          }
          checked={hasCommits && (edits.autoDeploy ?? true)}
          disabled={!hasCommits}
          onChange={(event) => onChange({ autoDeploy: event.currentTarget.checked })}
        />
      </div>
    </Panel>
  )
}
