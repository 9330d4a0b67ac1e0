/** The HTTP header that selects which demo node handles a request. The default is the first node. */
export const demoNodeHeader = 'swarmdeck-demo-node'

export const DEMO_IS_OFFLINE = 'The demo does not connect to real servers'

export const SIMULATED_BUILD = 'This build is simulated. The demo does not run the Dockerfile.'
