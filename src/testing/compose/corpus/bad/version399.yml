version: "3.99"
services: {}
