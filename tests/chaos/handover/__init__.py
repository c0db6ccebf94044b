"""Stories in which `setup --start` and `setup --give-back` move a node between two services."""
