//! Tests of the simulated Kubernetes cluster, with raw API requests and with baoctl's Kubernetes
//! adapter.

mod adapter;
mod controllers;
mod other_calls;
mod requests;
mod world;
