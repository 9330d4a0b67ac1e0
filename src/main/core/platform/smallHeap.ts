// Has V8 keep little memory. The browser host imports this first, because loading the other modules already grows the heap. The
// desktop app imports it after its start, which the flags would slow down. Electron's own switch for such flags
// reaches its pages only.
import { setFlagsFromString } from 'node:v8'
import { limitHeapGrowth } from './garbageCollector.ts'

// A large swarm is read as much text that is soon forgotten: where the room for new objects does not grow with it, the program keeps
// a quarter less memory, at the same speed.
setFlagsFromString('--semi-space-growth-factor=1')
limitHeapGrowth()
