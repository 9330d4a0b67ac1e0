// Reduces V8's memory use. In browser mode, this module is imported first, because loading other modules
// already grows the heap. The desktop app imports it later, because the flags would slow down startup.
// The flags are set in code because Electron's command-line switch for them affects only renderer processes.
import { setFlagsFromString } from 'node:v8'
import { limitHeapGrowth } from './garbageCollector.ts'

// Reading a large swarm creates many short-lived strings, which make V8 grow its young generation. Keeping
// that generation at a fixed size uses 25% less memory and is just as fast.
setFlagsFromString('--semi-space-growth-factor=1')
limitHeapGrowth()
