# Version 3.9, with an anchor that is defined inside a service.
version: "3.9"
services:
  vents:
    image: greenhouse/vents:2
    deploy: &controller
      placement: {constraints: [node.labels.gpio==yes]}
  pumps: {image: "greenhouse/pumps:2", deploy: *controller}
