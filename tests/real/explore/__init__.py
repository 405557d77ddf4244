"""Runs generated sequences of ordinary actions on real clusters, and checks general properties."""
