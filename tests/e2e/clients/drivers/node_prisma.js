// Prisma: a schema is pushed, changed and pulled back. A second push must find nothing to do.
const models = (moods, more) => `
enum Mood {
  ${moods.join('\n')}
}
model Author {
  id    Int      @id @default(autoincrement())
  name  String   @unique @db.VarChar(20)
  mood  Mood     @default(glad)
  made  DateTime @default(now())
  books Book[]
  ${more}
}
model Book {
  id       String   @id @default(dbgenerated("gen_random_uuid()")) @db.Uuid
  price    Decimal  @default(1.5) @db.Decimal(6, 2)
  doc      Json     @default("{}")
  tags     String[] @default(["new"])
  author   Author   @relation(fields: [authorId], references: [id], onDelete: Cascade)
  authorId Int
  @@index([authorId, price(sort: Desc)])
}`;

(async () => {
  const prisma = await require('./prisma_engine')();
  for (const schema of [models(['sad', 'glad'], 'age Int?'), models(['calm', 'glad'], 'age BigInt @default(-1)')])
    console.log(JSON.stringify([await prisma.push(schema), await prisma.push(schema)]));
  const pulled = await prisma.pull();
  console.log(pulled.schema.files[0].content, pulled.warnings);
  console.log(JSON.stringify(await prisma.push('')));
  process.stdout.write('', () => process.exit()); // the engine never releases its connection
})();
