import { useLocalStorage } from '@mantine/hooks'
import { useMemo, useState } from 'react'
import { z } from 'zod'
import type { Service } from '#shared/model/swarm/service.ts'
import { IncrementalColumns } from './parseStructuredLine.ts'
import type { DisplayLine } from './logBuffer.ts'
import type { LogTarget } from './logSource.ts'

const columnChoiceSchema = z.object({ isOn: z.boolean(), chosen: z.array(z.string()).readonly() })

/**
 * Tracks which fields of structured log lines are shown as columns. Each stack, node and standalone service
 * has its own selection, which is saved in browser storage.
 */
export function useLogColumns(
  target: LogTarget,
  targetServices: readonly Service[],
  lines: readonly DisplayLine[],
) {
  const storageScope =
    target.kind === 'node' ? target.id : (targetServices[0]?.stack ?? targetServices[0]?.name ?? '')
  const [columnDetector] = useState(() => new IncrementalColumns())
  const { all, isStructured, first } = useMemo(() => columnDetector.update(lines), [columnDetector, lines])
  const [saved, setSaved] = useLocalStorage<z.infer<typeof columnChoiceSchema> | null>({
    key: `swarmdeck.logColumns.${storageScope}`,
    defaultValue: null,
    getInitialValueInEffect: false,
    deserialize: (text) => {
      try {
        return columnChoiceSchema.parse(JSON.parse(text ?? ''))
      } catch {
        return null
      }
    },
  })
  const { isOn, chosen } = saved ?? { isOn: isStructured, chosen: first }
  const shown = useMemo(
    () => (isOn && all.length > 0 ? all.filter(({ name }) => chosen.includes(name)) : null),
    [isOn, all, chosen],
  )
  return { all, isOn, chosen, shown, onChange: setSaved }
}
