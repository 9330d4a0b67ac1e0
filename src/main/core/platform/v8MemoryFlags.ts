// Sets V8 flags that reduce memory use.
//
// Browser mode imports this module first, because the heap starts to grow while other modules load. The
// desktop app imports it later, because the flags would slow down its startup.
//
// The flags are set in code, because V8 flags on Electron's command line affect only renderer processes.
import { setFlagsFromString } from 'node:v8'
import { limitHeapGrowth } from './garbageCollector.ts'

// Reading a large swarm creates many short-lived strings, which make V8 grow its young generation. Keeping
// that generation at a fixed size uses 25% less memory and is just as fast.
setFlagsFromString('--semi-space-growth-factor=1')
limitHeapGrowth()
