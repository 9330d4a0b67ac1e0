// What was made of parts of the picture is made once: those parts never change, so the same ones give the same answer.

/** `make`, but for the answer to the latest other arguments beside each first one, which is given again. */
export function remembered<First extends object, Others extends readonly unknown[], Made>(
  make: (first: First, ...others: Others) => Made,
): (first: First, ...others: Others) => Made {
  const known = new WeakMap<First, { readonly others: Others; readonly made: Made }>()
  return (first, ...others) => {
    const last = known.get(first)
    if (last?.others.every((each, at) => each === others[at]) === true) return last.made
    const made = make(first, ...others)
    known.set(first, { others, made })
    return made
  }
}
