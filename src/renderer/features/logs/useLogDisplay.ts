import { useLocalStorage } from '@mantine/hooks'
import { z } from 'zod'
import type { LogDisplay } from './LogToolbar.tsx'

const displaySchema = z.object({ wrap: z.boolean(), stamps: z.boolean(), fold: z.boolean() })
const DEFAULT_DISPLAY: LogDisplay = { wrap: false, stamps: true, fold: true }

/** The display options are saved in browser storage and apply to all logs. */
export const useLogDisplay = () =>
  useLocalStorage<LogDisplay>({
    key: 'swarmdeck.logs',
    defaultValue: DEFAULT_DISPLAY,
    getInitialValueInEffect: false,
    deserialize: (text) => {
      try {
        return displaySchema.parse(JSON.parse(text ?? ''))
      } catch {
        return DEFAULT_DISPLAY
      }
    },
  })
