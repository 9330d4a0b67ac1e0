// A client that writes to a workload continuously, whichever node the workload runs on. It records every
// acknowledged write.
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Lab, Task } from './lab.ts'
import { type WorkloadName, workloads } from './workloads.ts'

const WRITE_INTERVAL_MS = 400
const RECONNECT_DELAY_MS = 1000

export interface Write {
  readonly id: string
  readonly task: Task
}

export class Writer {
  /** The writes that were acknowledged, in the order in which the acknowledgments arrived. */
  readonly acknowledged: Write[] = []
  readonly #lab: Lab
  readonly #workload: WorkloadName
  readonly #idPrefix: string
  readonly #stop = new AbortController()
  readonly #finished: Promise<void>
  #attempts = 0

  /** The writer starts writing immediately. */
  constructor(lab: Lab, workload: WorkloadName, stepId: string) {
    this.#lab = lab
    this.#workload = workload
    this.#idPrefix = `${workload}-${stepId}.`
    this.#finished = this.#run()
  }

  /** Waits until a single container has acknowledged three writes in a row. Returns false on timeout. */
  async waitUntilWritable(timeoutMs: number): Promise<boolean> {
    const deadline = Date.now() + timeoutMs
    const start = this.acknowledged.length
    while (Date.now() < deadline) {
      const [first, , third] = this.acknowledged.slice(start).slice(-3)
      if (third !== undefined && first?.task.container === third.task.container) return true
      await sleep(200)
    }
    return false
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#finished
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const [task] = await this.#lab.findTasks(this.#workload)
      if (task !== undefined && !this.#stop.signal.aborted) await this.#writeTo(task)
      if (!this.#stop.signal.aborted) await sleep(RECONNECT_DELAY_MS)
    }
  }

  /** Writes until the container exits, a write fails or the writer is stopped. */
  async #writeTo(task: Task): Promise<void> {
    const { write } = workloads[this.#workload]
    const session = this.#lab.attach(task, `while read -r id; do ${write} || exit; echo "$id"; done`)
    const reader = createInterface(session.stdout)
    const responses = reader[Symbol.asyncIterator]()
    // When the writer is stopped, do not wait for a pending response. A paused container would never send it.
    const disconnect = (): void => reader.close()
    this.#stop.signal.addEventListener('abort', disconnect)
    // Writing to a closed session fails. The error can be ignored, because that write is never acknowledged.
    session.stdin.on('error', () => {})
    session.stderr.resume()
    while (!this.#stop.signal.aborted) {
      this.#attempts += 1
      const id = `${this.#idPrefix}${this.#attempts}`
      session.stdin.write(`${id}\n`)
      const response = await responses.next()
      if (response.value !== id) break
      this.acknowledged.push({ id, task })
      await sleep(WRITE_INTERVAL_MS)
    }
    this.#stop.signal.removeEventListener('abort', disconnect)
    session.stdin.end()
    session.stdout.resume()
  }
}
