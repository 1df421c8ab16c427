prefix: /greeter/
keys:
  greeting/loud: 'false'
  greeting/name: world
  greeting/word: Good morning
...
