"""Tests of the explorer that need no cluster."""
