// Rarely changed settings: address pools, data path port, autolock and the network test.
import { Checkbox, Select, Switch, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { CollapsiblePanel } from '../CollapsiblePanel.tsx'
import { planOf, withPlan } from '../serverRoles.ts'
import { useSetup } from '../setupContext.ts'
import { defaultPool, describePoolCapacity } from './addressPools.ts'
import { summarizeAdvanced, toAdvancedForm, parseAdvancedForm, type AdvancedForm } from './advancedFields.ts'
import classes from '../Setup.module.css'

export function AdvancedPanel() {
  const { setup, names, change } = useSetup()
  const { choices, kind } = setup
  const form = useFormState({
    initial: toAdvancedForm(choices),
    validate: (typed): Validated<Partial<typeof choices>> => {
      const result = parseAdvancedForm(typed, choices)
      return 'errors' in result ? { errors: { ...result.errors } } : { data: result.choices }
    },
  })
  const { values, errors } = form
  // Every valid edit is saved immediately.
  const edit = (patch: Partial<AdvancedForm>) => {
    form.set(patch)
    form.submit((changed) => change(changed))
  }
  const text = (field: 'pools' | 'subnetSize' | 'dataPathPort' | 'verifyImage') => ({
    ...form.text(field),
    onChange: (event: { readonly currentTarget: { readonly value: string } }) =>
      edit({ [field]: event.currentTarget.value }),
    ...plainText,
  })
  const optionsError =
    setup.notReady?.field?.startsWith('choices.options') === true ? setup.notReady.message : null
  /** The address pools, data path port and autolock inputs are disabled once the swarm has been created. */
  const isLocked = setup.inside.length > 0
  const { addressPools = choices.options.addressPools } = setup
  const recommendedPools = choices.options.addressPools.length === 0 ? addressPools.join(', ') : ''
  const subnet = Number(values.subnetSize)
  return (
    <CollapsiblePanel
      title="Advanced"
      summary={summarizeAdvanced({ ...choices, options: { ...choices.options, addressPools } }, kind)}
      forceOpen={
        Object.keys(errors).length > 0 ||
        optionsError !== null ||
        setup.notReady?.field?.endsWith('.advertise') === true
      }
      notice={
        recommendedPools !== '' && (
          <p className={classes.poolNote}>
            The swarm’s networks use {recommendedPools}, because Docker’s default range overlaps a network
            that these servers already use.
          </p>
        )
      }
    >
      {kind === 'new' && (
        <>
          <Row>
            <TextInput
              label="Overlay address pools"
              description="Overlay networks connect services across all servers. Their subnets are allocated from these ranges."
              placeholder={`Default: ${recommendedPools || defaultPool}`}
              disabled={isLocked}
              {...text('pools')}
            />
            <TextInput
              label="Subnet size"
              description={
                describePoolCapacity(values.pools || recommendedPools, subnet) ??
                'The prefix length of each network. A smaller number means a larger network.'
              }
              inputMode="numeric"
              leftSection="/"
              disabled={isLocked}
              {...text('subnetSize')}
            />
            <TextInput
              label="Data path port"
              description="The UDP port for overlay traffic between servers. Change it if 4789 is in use, for example by VMware NSX."
              inputMode="numeric"
              disabled={isLocked}
              {...text('dataPathPort')}
            />
          </Row>
          {optionsError !== null && <StatusLabel status="bad">{optionsError}</StatusLabel>}
          <Switch
            label="Autolock: lock managers when they restart"
            description={
              choices.options.autolock
                ? 'Protects the swarm’s secrets if someone copies a manager’s disk, but you must unlock each manager after a restart. Save the unlock key, which is shown when the setup finishes.'
                : 'Managers rejoin automatically after a restart. Anyone with a copy of a manager’s disk can read the swarm’s secrets. You can change this later.'
            }
            checked={choices.options.autolock}
            disabled={isLocked}
            onChange={(event) => {
              const autolock = event.currentTarget.checked
              change((current) => ({ options: { ...current.choices.options, autolock } }))
            }}
          />
        </>
      )}
      <Addresses names={names} />
      <Row>
        <Checkbox
          label="Test the network between all servers at the end"
          description="Runs a temporary container on each server and checks that it can reach all the others."
          checked={values.verify}
          onChange={(event) => edit({ verify: event.currentTarget.checked })}
        />
        {values.verify && (
          <TextInput
            label="Test image"
            description="Every server pulls this image. It must include sh, nc and httpd, as busybox does."
            {...text('verifyImage')}
          />
        )}
      </Row>
    </CollapsiblePanel>
  )
}

const Row = ({ children }: { readonly children: ReactNode }) => (
  <div className={classes.fieldsRow}>{children}</div>
)

/** Lets the user choose an advertise address for each server that has more than one address. */
function Addresses({ names }: { readonly names: ReadonlyMap<string, string> }) {
  const { setup, change } = useSetup()
  const multiHomed = setup.checks.filter(
    ({ machineId, facts }) => names.has(machineId) && (facts?.addresses.length ?? 0) > 1,
  )
  if (multiHomed.length === 0) return null
  return (
    <fieldset className={classes.addresses}>
      <legend>Addresses that the servers use to reach each other</legend>
      {multiHomed.map(({ machineId, facts }) => (
        <Select
          key={machineId}
          label={names.get(machineId)}
          data={(facts?.addresses ?? []).map((each) => ({
            value: each.address,
            label: `${each.address} on ${each.interface}`,
          }))}
          value={planOf(setup, machineId).advertise ?? setup.places[machineId]?.address ?? null}
          disabled={setup.inside.includes(machineId)}
          error={
            setup.notReady?.field === `choices.plans.${machineId}.advertise` ? setup.notReady.message : null
          }
          onChange={(advertise) => change((current) => withPlan(current, machineId, { advertise }))}
        />
      ))}
    </fieldset>
  )
}
