// Creates a swarm on the connected host.
import { Autocomplete, Button, Collapse, NumberInput, Switch, TextInput } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Availability } from '#shared/model/swarm/node.ts'
import type { Operation } from '#shared/state/operation.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { validateAction } from '../../actions/validateAction.ts'
import { NewKey } from '../UnlockKeyDialog.tsx'
import { AvailabilitySelect } from './AvailabilitySelect.tsx'
import classes from './Recovery.module.css'
import { useHostAddresses } from './useHostAddresses.ts'

export interface InitDialogProps {
  readonly connection: Connection
  readonly control: DialogControl
}

export function InitDialog({ connection, control }: InitDialogProps) {
  const { available, suggested } = useHostAddresses(connection)
  const [isOpen, { toggle }] = useDisclosure(false)
  const [operation, setOperation] = useState<Operation | null>(null)
  const form = useFormState({
    initial: emptyInitForm,
    suggested: { advertiseAddr: suggested },
    validate: validateInitForm,
  })
  if (operation !== null) {
    return <NewKey connectionId={connection.id} operation={operation} control={control} />
  }
  return (
    <DraftActionForm
      connectionId={connection.id}
      action={form.data ?? undefined}
      onTitle={control.setTitle}
      onClose={control.close}
      // If autolock is on, keep the dialog open to show the new unlock key.
      onAccepted={([accepted]) =>
        form.values.autolock && accepted !== undefined ? setOperation(accepted) : control.close()
      }
      confirm="Create swarm"
      provisional="Create a swarm"
      isReady={form.isValid}
    >
      <Autocomplete
        label="Advertise address"
        description="Other nodes connect to this address. Enter an IP address or an interface name."
        placeholder="chosen by Docker"
        data={[...available]}
        // Do not open the suggestions on focus. The field is already filled in when the dialog focuses it, so
        // the suggestions would only cover the rest of the form.
        openOnFocus={false}
        {...form.field('advertiseAddr')}
        classNames={{ input: classes.mono ?? '' }}
        data-autofocus
      />
      <Switch
        label="Autolock: require an unlock key after a manager restarts"
        {...form.checkbox('autolock')}
      />
      <div>
        <Button variant="subtle" size="xs" aria-expanded={isOpen} onClick={toggle}>
          {isOpen ? 'Fewer options' : 'More options'}
        </Button>
      </div>
      <Collapse expanded={isOpen}>
        <div className={classes.form}>
          <div className={classes.twoColumns}>
            <TextInput
              label="Default address pools"
              description="Address ranges for overlay networks, which connect containers across nodes. Cannot be changed later."
              placeholder="10.0.0.0/8"
              {...form.text('pools')}
              error={form.errors['defaultAddrPool']}
              classNames={{ input: classes.mono ?? '' }}
            />
            <NumberInput
              label="Subnet size"
              description="Prefix length, such as 24 for 254 addresses. Cannot be changed later."
              placeholder="24"
              {...form.field('subnetSize')}
              clampBehavior="none"
            />
            <NumberInput
              label="Data path port"
              description="UDP port for overlay traffic. Cannot be changed later."
              placeholder="4789"
              {...form.field('dataPathPort')}
              clampBehavior="none"
            />
            <TextInput
              label="Data path address"
              description="Defaults to the advertise address."
              {...form.text('dataPathAddr')}
              classNames={{ input: classes.mono ?? '' }}
            />
            <TextInput
              label="Listen address"
              description="Receives swarm management traffic from other nodes."
              {...form.text('listenAddr')}
              classNames={{ input: classes.mono ?? '' }}
            />
            <AvailabilitySelect {...form.field('availability')} />
          </div>
        </div>
      </Collapse>
    </DraftActionForm>
  )
}

export interface InitForm {
  readonly advertiseAddr: string
  readonly listenAddr: string
  readonly dataPathAddr: string
  readonly dataPathPort: string | number
  /** Address pools in CIDR notation, separated by commas or spaces. */
  readonly pools: string
  readonly subnetSize: string | number
  readonly autolock: boolean
  readonly availability: Availability
}

export const emptyInitForm: InitForm = {
  advertiseAddr: '',
  listenAddr: '0.0.0.0:2377',
  dataPathAddr: '',
  dataPathPort: '',
  pools: '',
  subnetSize: '',
  autolock: false,
  availability: 'active',
}

/** Converts the form to a `swarm.init` action. Empty fields use Docker's defaults. */
export function validateInitForm(form: InitForm): Validated<ActionInput> {
  const pools = form.pools.split(/[\s,]+/).filter((each) => each !== '')
  const invalidPool = pools.find((each) => !/^[0-9a-f.:]+\/\d{1,3}$/i.test(each))
  const input = {
    kind: 'swarm.init',
    ...(form.advertiseAddr.trim() === '' ? {} : { advertiseAddr: form.advertiseAddr }),
    listenAddr: form.listenAddr.trim() === '' ? '0.0.0.0:2377' : form.listenAddr,
    autolock: form.autolock,
    availability: form.availability,
    ...(form.dataPathAddr.trim() === '' ? {} : { dataPathAddr: form.dataPathAddr }),
    ...(form.dataPathPort === '' ? {} : { dataPathPort: Number(form.dataPathPort) }),
    ...(pools.length === 0 ? {} : { defaultAddrPool: pools }),
    ...(form.subnetSize === '' ? {} : { subnetSize: Number(form.subnetSize) }),
  }
  return validateAction(input, {
    defaultAddrPool:
      invalidPool && `${invalidPool} is not a valid pool. Use CIDR notation, such as 10.0.0.0/8.`,
  })
}
