%services
version: "3.8"
