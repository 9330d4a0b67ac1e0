// Test files share a process: none leaves its clock to the next.
import { afterEach, vi } from 'vitest'

afterEach(() => void vi.useRealTimers())
