import type { LinkState } from '#shared/model/connection.ts'
import type { Engine } from '#core/docker/engine.ts'
import { connected } from './samples.ts'

/** A connection whose state the test sets. */
export class FakeConnection {
  state: LinkState = { state: 'idle' }
  readonly #engine: Engine
  readonly #listeners = new Set<(state: LinkState) => void>()
  constructor(engine: Engine) {
    this.#engine = engine
  }
  onState(listener: (state: LinkState) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
  engine(): Engine {
    return this.#engine
  }
  setState(state: LinkState): void {
    this.state = state
    for (const listener of this.#listeners) listener(state)
  }
  connect(): void {
    this.setState({ ...connected })
  }
}
