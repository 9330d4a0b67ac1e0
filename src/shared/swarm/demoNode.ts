/** Selects the node that handles a request to the demo engine. The default is the first node. */
export const demoNodeHeader = 'swarmdeck-demo-node'
