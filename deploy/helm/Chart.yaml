apiVersion: v2
name: quorate
description: A Quorate cluster, which serves etcd's v2 and v3 APIs
version: 0.11.0
appVersion: 0.11.0
