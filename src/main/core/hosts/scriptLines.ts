/** Indexes a script's output lines by their first word. */
export class Lines {
  readonly #lines = new Map<string, string[]>()

  constructor(text: string) {
    for (const line of text.split('\n')) {
      const space = line.indexOf(' ')
      if (space <= 0) continue
      const word = line.slice(0, space)
      const told = this.#lines.get(word)
      if (told) told.push(line.slice(space + 1))
      else this.#lines.set(word, [line.slice(space + 1)])
    }
  }
  all(word: string): string[] {
    return this.#lines.get(word) ?? []
  }
  first(word: string): string {
    return this.all(word)[0]?.trim() ?? ''
  }
  has(word: string): boolean {
    return this.first(word) !== ''
  }
}
