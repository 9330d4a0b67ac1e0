// Previews what setup will do: the selected fixes, then each step with its commands.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { isPortRestriction } from '#shared/model/setup/setup.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { hexagonPath } from '#ui/chart/hexagon.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { CommandDisclosure } from '../CommandDisclosure.tsx'
import { useSetup } from '../setupContext.ts'
import { isRepairSelected } from './groupCheckResults.ts'
import classes from '../Setup.module.css'

const MAX_COLLAPSED_STEPS = 8

/** Shown until the servers have been checked and the real steps are known. */
const placeholderSteps = {
  new: [
    { title: 'Create the swarm on the first manager', commands: [] },
    { title: 'Join the other servers', commands: [] },
    { title: 'Test the network between all nodes', commands: [] },
  ],
  join: [
    { title: 'Join the servers to the swarm', commands: [] },
    { title: 'Test the network between all nodes', commands: [] },
  ],
}

export function StepsPanel() {
  const { setup, names } = useSetup()
  const [showAll, setShowAll] = useState(false)
  const chosen = setup.repairs.filter((each) => isRepairSelected(setup, each) && !isPortRestriction(each))
  const serverIds = [...new Set(chosen.map(({ machineId }) => machineId))]
  // A fix can also open ports on an existing node, which has no entry in `names`.
  const serverNames = serverIds.flatMap((id) => names.get(id) ?? [])
  const servers =
    serverNames.length === serverIds.length && serverIds.length < 3
      ? formatList(serverNames)
      : formatPlural(serverIds.length, 'server')
  const steps = [
    ...(chosen.length === 0
      ? []
      : [
          {
            title: 'Apply the selected fixes',
            sentence: `${chosen.length} ${chosen.length === 1 ? 'fix' : 'fixes'} on ${servers}${serverIds.length > 1 ? ', in parallel' : ''}`,
            commands: [],
          },
        ]),
    ...(setup.steps.length === 0 ? placeholderSteps[setup.kind] : setup.steps).map(({ title, commands }) => ({
      title,
      sentence: '',
      commands,
    })),
  ]
  const hiddenCount = showAll ? 0 : Math.max(0, steps.length - MAX_COLLAPSED_STEPS)
  return (
    <Panel title="What will happen">
      <ol className={classes.plan}>
        {steps.slice(0, steps.length - hiddenCount).map(({ title, sentence, commands }, index) => (
          <li key={`${title} ${index}`}>
            <svg width="22" height="24" viewBox="0 0 22 24" aria-hidden="true">
              <path d={hexagonPath(11, 12, 10)} />
              <text x="11" y="16" textAnchor="middle">
                {index + 1}
              </text>
            </svg>
            <div>
              <CommandDisclosure commands={commands} subject={title}>
                <b>{title}</b>
              </CommandDisclosure>
              {sentence !== '' && <p className={classes.explanation}>{sentence}</p>}
            </div>
          </li>
        ))}
      </ol>
      {hiddenCount > 0 && (
        <Button size="xs" variant="subtle" onClick={() => setShowAll(true)}>
          {formatPlural(hiddenCount, 'more step')}
        </Button>
      )}
    </Panel>
  )
}
