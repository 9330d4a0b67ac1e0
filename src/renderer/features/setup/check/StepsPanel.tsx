// Previews the run: the selected fixes, then each setup step with its commands.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { formatList, formatPlural } from '../../../ui/format.ts'
import { hexagonPath } from '../../../ui/hexagon.ts'
import { Panel } from '../../../ui/Panel.tsx'
import { Unfold } from '../Unfold.tsx'
import { useSetup } from '../setupContext.ts'
import { isChosen } from './machineState.ts'
import classes from '../Setup.module.css'

const shown = 8

/** Shown until the servers have been checked and the real steps are known. */
const inShort = {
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
  const [isWhole, setWhole] = useState(false)
  const chosen = setup.repairs.filter((each) => isChosen(setup, each))
  const on = [...new Set(chosen.map((each) => names.get(each.machineId) ?? ''))]
  const steps = [
    ...(chosen.length === 0
      ? []
      : [
          {
            title: 'Apply the selected fixes',
            sentence: `${chosen.length} on ${on.length < 3 ? formatList(on) : formatPlural(on.length, 'server')}${on.length > 1 ? ', in parallel' : ''}`,
            commands: [],
          },
        ]),
    ...(setup.steps.length === 0 ? inShort[setup.kind] : setup.steps).map(({ title, commands }) => ({
      title,
      sentence: '',
      commands,
    })),
  ]
  const left = isWhole ? 0 : Math.max(0, steps.length - shown)
  return (
    <Panel title="What will happen">
      <ol className={classes.plan}>
        {steps.slice(0, steps.length - left).map(({ title, sentence, commands }, index) => (
          <li key={`${title} ${index}`}>
            <svg width="22" height="24" viewBox="0 0 22 24" aria-hidden="true">
              <path d={hexagonPath(11, 12, 10)} />
              <text x="11" y="16" textAnchor="middle">
                {index + 1}
              </text>
            </svg>
            <div>
              <Unfold commands={commands} of={title}>
                <b>{title}</b>
              </Unfold>
              {sentence !== '' && <p className={classes.explanation}>{sentence}</p>}
            </div>
          </li>
        ))}
      </ol>
      {left > 0 && (
        <Button size="xs" variant="subtle" onClick={() => setWhole(true)}>
          {left} more steps
        </Button>
      )}
    </Panel>
  )
}
