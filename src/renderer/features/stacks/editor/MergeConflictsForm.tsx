// Lets the user choose between an edit that was made in Swarmdeck and a conflicting change from Git or a template.
import { Button, Radio, SimpleGrid } from '@mantine/core'
import { useState } from 'react'
import type { MergeConflict } from '#shared/model/swarm/stack.ts'
import { Panel } from '#ui/page/Panel.tsx'
import classes from './Editor.module.css'

export type ConflictChoices = Readonly<Record<string, 'ours' | 'theirs'>>

interface MergeConflictsFormProps {
  readonly conflicts: readonly MergeConflict[]
  readonly origin: 'repository' | 'template'
  readonly onResolve: (choices: ConflictChoices) => void
}

export function MergeConflictsForm({ conflicts, origin, onResolve }: MergeConflictsFormProps) {
  const [choices, setChoices] = useState<ConflictChoices>({})
  const labels = { ours: 'Keep the edit', theirs: `Use the ${origin}’s version` }
  return (
    <Panel title="Conflicts" count={conflicts.length}>
      <form
        className={classes.form}
        aria-label="Conflicts"
        onSubmit={(event) => {
          event.preventDefault()
          onResolve(choices)
        }}
      >
        <p>The {origin} changed settings that were also edited in Swarmdeck. Nothing has been deployed.</p>
        {conflicts.map((conflict) => (
          <Radio.Group
            key={conflict.id}
            label={conflict.key === '' ? conflict.file : `${conflict.file}: ${conflict.key}`}
            value={choices[conflict.id] ?? null}
            onChange={(side) => setChoices({ ...choices, [conflict.id]: side === 'ours' ? side : 'theirs' })}
          >
            <SimpleGrid cols={2} mt={4}>
              {(['ours', 'theirs'] as const).map((side) => (
                <div key={side}>
                  <Radio value={side} label={labels[side]} aria-describedby={`${conflict.id}-${side}`} />
                  <pre id={`${conflict.id}-${side}`} className={classes.conflictValue}>
                    {conflict[side] ?? <i>Removed</i>}
                  </pre>
                </div>
              ))}
            </SimpleGrid>
          </Radio.Group>
        ))}
        <div>
          <Button type="submit" size="sm" disabled={conflicts.some(({ id }) => choices[id] === undefined)}>
            Review and deploy
          </Button>
        </div>
      </form>
    </Panel>
  )
}
