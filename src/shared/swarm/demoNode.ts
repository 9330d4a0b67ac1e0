/** A request to the demo's engine names by this header the node whose own engine is meant; without it, that is the first node. */
export const demoNodeHeader = 'swarmdeck-demo-node'
