// Reduces V8's memory use. The browser host imports this first, because loading other modules already grows the heap.
// The desktop app imports it later, because the flags would slow down startup. The flags are set in code because
// Electron's command-line switch for V8 flags only affects renderer processes.
import { setFlagsFromString } from 'node:v8'
import { limitHeapGrowth } from './garbageCollector.ts'

// Reading a large swarm creates many short-lived strings. A fixed-size young generation uses 25% less memory at the
// same speed.
setFlagsFromString('--semi-space-growth-factor=1')
limitHeapGrowth()
