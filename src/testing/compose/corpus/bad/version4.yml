version: "4"
services: {}
