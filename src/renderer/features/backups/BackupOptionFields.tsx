import { Checkbox, NumberInput, Select } from '@mantine/core'
import { isIntegerInRange, toTestInterval, type BackupOptions } from './backupOptions.ts'
import classes from './Backups.module.css'

interface FieldsProps {
  readonly values: BackupOptions
  readonly onChange: (changes: Partial<BackupOptions>) => void
}

const SERVICE_MODES = [
  { value: 'run', label: 'Keep services running, but pause for database files' },
  { value: 'pause', label: 'Pause containers that write to the volumes' },
  { value: 'stop', label: 'Stop services that write to the volumes' },
] as const

export const ServiceModeField = ({ values, onChange }: FieldsProps) => (
  <Select
    label="During the backup"
    data={[...SERVICE_MODES]}
    value={values.meanwhile}
    onChange={(meanwhile) => onChange({ meanwhile: meanwhile ?? values.meanwhile })}
  />
)

export const DefinitionFields = ({
  values,
  onChange,
  isAdmin,
}: FieldsProps & { readonly isAdmin: boolean }) => (
  <>
    <Checkbox
      label="Include secret values"
      description={isAdmin ? 'Also includes registry and Git credentials.' : 'Requires the Admin role.'}
      disabled={!isAdmin}
      checked={values.secretValues}
      onChange={(event) => onChange({ secretValues: event.currentTarget.checked })}
    />
    <Checkbox
      label="Include images that exist only on the nodes"
      checked={values.images}
      onChange={(event) => onChange({ images: event.currentTarget.checked })}
    />
  </>
)

interface CountFieldProps extends FieldsProps {
  readonly name: 'copies' | 'days' | 'testEveryDays'
  readonly label: string
  readonly min: number
  readonly max: number
}

const CountField = ({ values, onChange, name, label, min, max }: CountFieldProps) => (
  <NumberInput
    label={label}
    value={values[name]}
    onChange={(value) => onChange({ [name]: value })}
    min={min}
    max={max}
    clampBehavior="none"
    error={!isIntegerInRange(values[name], min, max) && `Enter a number from ${min} to ${max}.`}
  />
)

export const RetentionFields = ({ label, ...props }: FieldsProps & { readonly label: string }) => (
  <div className={classes.pair}>
    <CountField {...props} name="copies" label={label} min={1} max={1000} />
    <CountField {...props} name="days" label="Minimum days to keep backups" min={0} max={3650} />
  </div>
)

/** @param hasTests if false, the interval is shown only while it is invalid */
export const TestFields = ({ hasTests, ...props }: FieldsProps & { readonly hasTests: boolean }) => (
  <>
    {hasTests && (
      <Checkbox
        label="Test restores"
        checked={props.values.testsRestore}
        onChange={(event) => props.onChange({ testsRestore: event.currentTarget.checked })}
      />
    )}
    {props.values.testsRestore && (hasTests || toTestInterval(props.values) === undefined) && (
      <div className={classes.pair}>
        <CountField {...props} name="testEveryDays" label="Maximum days between tests" min={1} max={365} />
      </div>
    )}
  </>
)
